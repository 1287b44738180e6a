/** Control characters, line separators, and the marks that reorder a line. */
const unprintable = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu;

/**
 * Escapes the characters that a terminal would obey, as JSON does. With `lines`, line feeds and tabs stay. `message` also indents
 * the later lines, so that none passes for another message of a log.
 */
export function printable(text: string, form: "line" | "lines" | "message" = "line"): string {
  const escaped = String(text).replaceAll(unprintable, (sign) => {
    if (sign !== "\n" && sign !== "\t") return `\\u${sign.charCodeAt(0).toString(16).padStart(4, "0")}`;
    return form === "line" ? JSON.stringify(sign).slice(1, -1) : sign;
  });
  return form === "message" ? escaped.replaceAll(/\n(?=\S)/g, "\n  ") : escaped;
}
