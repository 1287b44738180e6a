// Shells, systemd and `node --env-file` remove quotes from a value. `docker run --env-file`, Kubernetes and `set` on Windows keep
// them. The same line therefore reaches a program in several forms.

/** Word processors replace straight quotes with typographic ones, sometimes only on one side. */
const quoted = /^(?:["“”„«»](?<double>[^"“”„«»]*)["“”„«»]|['‘’‚](?<single>[^'‘’‚]*)['‘’‚])(?<rest>.*)$/s;
/** A `#` before a digit is more likely part of a name, as in `disk #1`. */
const comment = /\s#(?!\d).*/s;

/** Removes the white space and the quotes around a text. */
export function unquote(text: string): string {
  const trimmed = text.trim();
  const { double, single, rest } = quoted.exec(trimmed)?.groups ?? {};
  return rest === "" ? unquote(double ?? single ?? "") : trimmed;
}

/** The value of a variable without the white space and quotes around it, and without a comment after it. */
export function plainValue(text: string): string {
  const { double, single, rest } = quoted.exec(text.trim())?.groups ?? {};
  if (rest !== undefined && /^\s*(?:#|$)/.test(rest)) return unquote(double ?? single ?? "");
  return text.replace(comment, "").trim();
}

/**
 * Splits a list whose items contain no white space. Commas, semicolons, spaces and line breaks separate the items. Quotes,
 * comments, the brackets of a JSON array and the dashes of a YAML list are dropped.
 */
export function splitList(text: string): string[] {
  const plain = unquote(text.replaceAll(/(?:^|\s)#.*/gm, ""));
  // `[::1]:7201` begins with a bracket too, but does not end with one.
  const items = /^\[(.*)\]$/s.exec(plain)?.[1] ?? plain;
  return items
    .split(/[\s,;]+/)
    .map(unquote)
    .filter((item) => item !== "" && item !== "-");
}

/** The first reference to a variable that was not replaced with its value: `$A`, `${A}`, `$(A)`, `%A%` or `{{ a }}`. */
export function unexpandedVariable(text: string): string | undefined {
  return /\$\{[^}]+\}|\$\([^)]+\)|\$[A-Za-z_]\w*|%[A-Za-z_]\w+%|\{\{[^}]+\}\}/.exec(text)?.[0];
}

/**
 * Decodes a text file without its byte order mark. Windows PowerShell writes UTF-16 by default. With `fatal`, invalid bytes throw
 * a `TypeError` instead of becoming one replacement character.
 */
export function decodeTextFile(bytes: Uint8Array, options: { readonly fatal?: boolean } = {}): string {
  const [first, second] = bytes;
  if (first === 0xfe && second === 0xff) return new TextDecoder("utf-16be", options).decode(bytes);
  const isUtf16 = (first === 0xff && second === 0xfe) || second === 0;
  return new TextDecoder(isUtf16 ? "utf-16le" : "utf-8", options).decode(bytes);
}
