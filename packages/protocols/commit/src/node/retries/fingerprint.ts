/**
 * Returns a text that is equal only for equal data. Returns undefined if the text would be longer than `lengthMax`, or if the
 * value contains an object whose state may be hidden, such as an instance of a class.
 */
export function fingerprint(value: unknown, lengthMax: number): string | undefined {
  let text = "";
  const add = (part: string): boolean => {
    text += `${part.length}:${part}`;
    return text.length <= lengthMax;
  };
  const visit = (item: unknown, depth: number): boolean => {
    if (typeof item === "function" || typeof item === "symbol" || depth > depthMax) return false;
    if (typeof item !== "object" || item === null) return add(`${typeof item} ${item}`);
    if (item instanceof Date) return add(`date ${item.getTime()}`);
    if (item instanceof Uint8Array) return item.length <= lengthMax && add(`bytes ${item.join()}`);
    if (Array.isArray(item)) return add(`list ${item.length}`) && item.every((one) => visit(one, depth + 1));
    const prototype: unknown = Object.getPrototypeOf(item);
    if (prototype !== Object.prototype && prototype !== null) return false;
    const entries = Object.entries(item);
    return (
      add(`object ${entries.length}`) && entries.every(([key, one]) => add(key) && visit(one, depth + 1))
    );
  };
  try {
    return visit(value, 0) ? text : undefined;
  } catch {
    // A getter has thrown. The participant reports this error.
    return undefined;
  }
}

const depthMax = 64;
