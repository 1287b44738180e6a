import { escapeMarkup } from "@coterie/ports";

/** A section of a ring around (x, y), clockwise from a to b, where 0 is the top and 1 is a full turn. */
export function arcPath(x: number, y: number, inner: number, outer: number, a: number, b: number): string {
  // SVG cannot draw a full circle as one arc.
  const end = Math.min(b, a + 0.9999);
  const large = end - a > 0.5 ? 1 : 0;
  const at = (radius: number, turn: number): string => {
    const angle = 2 * Math.PI * turn;
    return `${round(x + radius * Math.sin(angle))} ${round(y - radius * Math.cos(angle))}`;
  };
  return (
    `M${at(outer, a)}A${outer} ${outer} 0 ${large} 1 ${at(outer, end)}` +
    `L${at(inner, end)}A${inner} ${inner} 0 ${large} 0 ${at(inner, a)}Z`
  );
}

/** A colour that differs from the colours of its neighbours in the list. Hues are a golden angle apart. */
export function hue(position: number): string {
  return `hsl(${round((position * 137.508) % 360)} 62% ${52 + (position % 3) * 7}%)`;
}

/** More than two decimals would not be visible. */
export function round(value: number): number {
  return Math.round(value * 100) / 100;
}

/** An SVG document without scripts or external resources, in light and dark colours. */
export function svg(width: number, height: number, title: string, description: string, body: string): string {
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" aria-labelledby="title description">
<title id="title">${escapeMarkup(title)}</title>
<desc id="description">${escapeMarkup(description)}</desc>
<style>
:root { color-scheme: light dark; --ink: #24292f; --faint: #8c959f; --rest: #d8dee4; --paper: #ffffff; }
@media (prefers-color-scheme: dark) { :root { --ink: #e6edf3; --faint: #8b949e; --rest: #30363d; --paper: #0d1117; } }
text { font: 13px system-ui, sans-serif; fill: var(--ink); }
.title { font-size: 16px; font-weight: 600; }
.faint { fill: var(--faint); }
.rest { fill: var(--rest); }
.mean { stroke: var(--ink); stroke-dasharray: 3 3; }
</style>
<rect width="100%" height="100%" fill="var(--paper)"/>
${body}
</svg>
`;
}
