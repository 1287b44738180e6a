export interface Place {
  readonly x: number;
  readonly y: number;
}

/** Returns a position on a circle. `share` is between 0 and 1, clockwise from the top. */
export function onCircle(middle: Place, radius: number, share: number): Place {
  const angle = share * 2 * Math.PI - Math.PI / 2;
  return { x: middle.x + radius * Math.cos(angle), y: middle.y + radius * Math.sin(angle) };
}
