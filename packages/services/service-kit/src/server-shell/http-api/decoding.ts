// By default, decoders replace what they cannot read. Two different ids could then become the same one.
import { isAscii, isUtf8 } from "node:buffer";
import { OptionError } from "@coterie/options";

/** Throws `OptionError` unless a body is UTF-8, and means the same in the charset that its sender has declared. */
export function checkUtf8(body: Uint8Array, contentType = ""): void {
  const charset = /;\s*charset="?([^\s";]+)/i.exec(contentType)?.[1] ?? "utf-8";
  if (!/^utf-?8$/i.test(charset) && !isAscii(body))
    throw new OptionError(`The body has the charset ${charset.slice(0, 40)}. Send it as UTF-8.`);
  if (!isUtf8(body)) throw new OptionError("The body is not valid UTF-8. Send it as UTF-8, uncompressed.");
}

/** The text of a body, without a byte order mark. Throws `OptionError`. */
export function decodeBody(body: Uint8Array, contentType?: string): string {
  checkUtf8(body, contentType);
  return new TextDecoder().decode(body);
}

/** Reads a query or a form. Throws `OptionError` if its percent escapes are not UTF-8. */
export function decodeParameters(text: string): URLSearchParams {
  for (const [escapes] of text.matchAll(/(?:%[\da-f]{2})+/gi))
    if (!isUtf8(Buffer.from(escapes.replaceAll("%", ""), "hex")))
      throw new OptionError(
        `${escapes.slice(0, 30)} in a parameter is not UTF-8. Encode parameters as UTF-8, and write % as %25.`,
      );
  return new URLSearchParams(text);
}

/** Reads a query with one value for each name. Joins the values of `lists` with commas. Throws `OptionError`. */
export function decodeQuery(text: string, lists: readonly string[] = []): Record<string, string> {
  const values = new Map<string, string>();
  for (const [name, value] of decodeParameters(text)) {
    const earlier = values.get(name);
    if (earlier === undefined) values.set(name, value);
    else if (lists.includes(name)) values.set(name, `${earlier},${value}`);
    else if (earlier !== value)
      throw new OptionError(`The parameter ${name.slice(0, 40)} has several values. Send only one.`);
  }
  return Object.fromEntries(values);
}
