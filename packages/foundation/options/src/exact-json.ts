import { OptionError } from "./errors.ts";

type Reviver = (key: string, value: unknown, context?: { readonly source?: string }) => unknown;

/** `JSON.stringify` could not write a much deeper value again. */
const depthMax = 1_000;

/**
 * Like `JSON.parse`, but throws `OptionError` instead of changing an integer or dropping a repeated key. A reviver gets the digits
 * of each number, and then decides about the numbers itself. Throws `SyntaxError` if the text is not JSON.
 */
export function parseExactJson(text: string, reviver?: Reviver): unknown {
  const value: unknown = JSON.parse(text, reviver);
  // The text is valid, so the pattern can skip all other tokens.
  const tokens = /["{}[\]:]|-?\d[\d.eE+-]*/g;
  const keysOfOpenObjects: Set<string>[] = [];
  let [quoted, depth] = ["", 0];
  for (let match = tokens.exec(text); match; match = tokens.exec(text)) {
    const [token] = match;
    if (token === "{" || token === "[") depth++;
    else if (token === "}" || token === "]") depth--;
    if (depth > depthMax) throw new OptionError(`The JSON is nested more than ${depthMax} levels deep.`);
    if (token === "[" || token === "]") continue;
    if (token === '"') {
      tokens.lastIndex = endOfString(text, match.index);
      quoted = text.slice(match.index, tokens.lastIndex);
    } else if (token === "{") keysOfOpenObjects.push(new Set());
    else if (token === "}") keysOfOpenObjects.pop();
    else if (token === ":") addKey(keysOfOpenObjects.at(-1)!, quoted);
    else if (!reviver && !isInSafeRange(Number(token)) && !keepsDigits(token))
      throw new OptionError(
        `JavaScript would change the number ${token.slice(0, 60)} to ${Number(token)}. Send it as a string, in quotes.`,
      );
  }
  return value;
}

function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
  return at + 1;
}

function addKey(keys: Set<string>, quoted: string): void {
  const key: string = quoted.includes("\\") ? JSON.parse(quoted) : quoted.slice(1, -1);
  if (keys.has(key))
    throw new OptionError(`An object has the key ${quoted.slice(0, 60)} twice. Send each key once.`);
  keys.add(key);
}

/** In this range, every integer is exact. A fraction becomes the nearest float, as in other JSON parsers. */
function isInSafeRange(number: number): boolean {
  return number !== 0 && Math.abs(number) <= Number.MAX_SAFE_INTEGER;
}

/** The digits of a number, without its exponent and without the zeros at both ends. */
function significantDigits(number: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(number.replace(/e.*/i, "").replace(".", ""))?.[0] ?? "";
}

/** Whether the number that JavaScript reads from this text can be printed with the same digits. */
function keepsDigits(written: string): boolean {
  const [number, digits] = [Number(written), significantDigits(written)];
  if (digits === significantDigits(String(number))) return true;
  if (/^-?\d+$/.test(written) || digits.length > 100) return false;
  // Other languages print a float with more digits than it needs, as in 9.9999999999999992e22. They may round a final 5 down.
  return (
    digits === significantDigits(number.toPrecision(digits.length)) ||
    `${digits}5` === significantDigits(number.toPrecision(100))
  );
}
