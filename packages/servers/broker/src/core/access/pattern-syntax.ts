/** A parsed regular expression. It works on bytes, as RabbitMQ's do. */
export type Expression =
  | { readonly kind: "byte"; readonly accepts: Uint8Array }
  | { readonly kind: "sequence" | "choice"; readonly parts: readonly Expression[] }
  | { readonly kind: "repeat"; readonly body: Expression; readonly min: number; readonly max: number }
  | { readonly kind: "place"; readonly place: Place }
  | { readonly kind: "look"; readonly body: Expression; readonly isAhead: boolean; readonly isNot: boolean };

/** `^` or `\A`, `$` or `\Z`, `\z`, `\b` and `\B`. */
export type Place = "A" | "Z" | "z" | "b" | "B";

/** The text is not a regular expression that the broker can match. */
export class PatternError extends Error {
  override readonly name = "PatternError";
}

const depthMax = 32;

function setOf(byte: RegExp): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, code) => (byte.test(String.fromCharCode(code)) ? 1 : 0));
}

const inverted = (set: Uint8Array): Uint8Array => set.map((is) => 1 - is);

export const wordBytes: Uint8Array = setOf(/\w/);
const digits = setOf(/\d/);
const spaces = setOf(/[\t-\r ]/);
const anyButNewline = setOf(/[^\n]/);

const escapedSets: ReadonlyMap<string, Uint8Array> = new Map(
  Object.entries({ d: digits, s: spaces, w: wordBytes }).flatMap(([letter, set]) => [
    [letter, set],
    [letter.toUpperCase(), inverted(set)],
  ]),
);
const escapedBytes: ReadonlyMap<string, number> = new Map(Object.entries({ t: 9, n: 10, f: 12, r: 13 }));
const namedSets: ReadonlyMap<string, Uint8Array> = new Map(
  Object.entries({
    alnum: setOf(/[a-zA-Z\d]/),
    alpha: setOf(/[a-zA-Z]/),
    digit: digits,
    lower: setOf(/[a-z]/),
    upper: setOf(/[A-Z]/),
    space: spaces,
    word: wordBytes,
    xdigit: setOf(/[a-fA-F\d]/),
  }),
);

/** Parses PCRE's syntax, without the parts that need backtracking. Throws `PatternError`. */
export function parsePattern(source: string): Expression {
  return new Parser(source).whole();
}

/** Makes a text match only itself. */
export function quoted(text: string): string {
  return text.replace(/[!-/:-@[-^`{-~]/g, "\\$&");
}

class Parser {
  readonly #text: string;
  #at = 0;
  #ignoresCase = false;

  constructor(source: string) {
    this.#text = Buffer.from(source).toString("latin1");
  }

  whole(): Expression {
    const expression = this.#choice(0);
    if (this.#at < this.#text.length) throw new PatternError("a ) has no (");
    return expression;
  }

  /** Skips the next token if it matches. `token` must be sticky. */
  #take(token: RegExp): RegExpExecArray | null {
    token.lastIndex = this.#at;
    const found = token.exec(this.#text);
    if (found !== null) this.#at = token.lastIndex;
    return found;
  }

  #choice(depth: number): Expression {
    if (depth > depthMax) throw new PatternError(`groups are nested more than ${depthMax} deep`);
    const parts: Expression[] = [];
    do {
      const sequence: Expression[] = [];
      while (this.#at < this.#text.length && !"|)".includes(this.#text[this.#at]!))
        if (this.#take(/\(\?i\)/y)) this.#ignoresCase = true;
        else sequence.push(this.#repeated(this.#atom(depth)));
      parts.push({ kind: "sequence", parts: sequence });
    } while (this.#take(/\|/y));
    return parts.length === 1 ? parts[0]! : { kind: "choice", parts };
  }

  #repeated(body: Expression): Expression {
    // A lazy repetition matches the same names as a greedy one.
    const found = this.#take(/(?:([*+?])|\{(\d+)(,)?(\d*)\})\??/y);
    if (found === null) return body;
    const [, sign, from, comma, to] = found;
    const min = sign === undefined ? Number(from) : sign === "+" ? 1 : 0;
    const isEndless = sign === undefined ? comma !== undefined && to === "" : sign !== "?";
    const max = isEndless ? Number.POSITIVE_INFINITY : sign === "?" ? 1 : Number(to || from);
    if (max < min) throw new PatternError("the numbers in {} are out of order");
    if (this.#take(/\+/y)) throw new PatternError("possessive repetitions are not supported");
    return { kind: "repeat", body, min, max };
  }

  #atom(depth: number): Expression {
    if (this.#take(/[*+?]|\{\d+,?\d*\}/y))
      throw new PatternError("a repetition has nothing to repeat. Write .* for any name");
    if (this.#take(/\(/y)) return this.#group(depth);
    const place = this.#take(/(\^)|\$|\\([AZzbB])/y);
    if (place !== null) return { kind: "place", place: (place[2] ?? (place[1] ? "A" : "Z")) as Place };
    if (this.#take(/\./y)) return { kind: "byte", accepts: anyButNewline };
    if (this.#take(/\[/y)) return { kind: "byte", accepts: this.#class() };
    const accepts = new Uint8Array(256);
    this.#add(accepts, this.#member());
    return { kind: "byte", accepts };
  }

  #group(depth: number): Expression {
    const ignoredCase = this.#ignoresCase;
    const look = this.#take(/\?(<?)([=!])/y);
    if (look === null && this.#take(/\?i:/y)) this.#ignoresCase = true;
    else if (look === null && !this.#take(/\?(?::|P?<\w+>)/y) && this.#take(/\?/y))
      throw new PatternError("this kind of group is not supported");
    const body = this.#choice(depth + 1);
    if (!this.#take(/\)/y)) throw new PatternError("a ( has no )");
    this.#ignoresCase = ignoredCase;
    return look === null ? body : { kind: "look", body, isAhead: look[1] === "", isNot: look[2] === "!" };
  }

  #class(): Uint8Array {
    const isNot = this.#take(/\^/y) !== null;
    const set = new Uint8Array(256);
    // A ] in the first place is a member.
    do {
      if (this.#at === this.#text.length) throw new PatternError("a [ has no ]");
      const name = this.#take(/\[:(\^?\w+):\]/y)?.[1];
      const first = name === undefined ? this.#member() : namedSets.get(name);
      if (first === undefined) throw new PatternError(`[:${name}:] is not supported`);
      this.#add(set, first);
      if (typeof first !== "number" || !this.#take(/-(?=[^\]])/y)) continue;
      const last = this.#member();
      if (typeof last !== "number" || last < first) throw new PatternError("a range in [] is invalid");
      for (let code = first; code <= last; code++) this.#add(set, code);
    } while (!this.#take(/\]/y));
    return isNot ? inverted(set) : set;
  }

  /** One byte, or a set such as `\d`. */
  #member(): number | Uint8Array {
    const hex = this.#take(/\\x([\da-fA-F]{2})/y);
    if (hex !== null) return Number.parseInt(hex[1]!, 16);
    const isEscaped = this.#take(/\\/y) !== null;
    const letter = this.#text[this.#at++];
    if (letter === undefined) throw new PatternError("it ends with \\");
    if (!isEscaped || !/[a-zA-Z\d]/.test(letter)) return letter.charCodeAt(0);
    const known = escapedSets.get(letter) ?? escapedBytes.get(letter);
    if (known === undefined) throw new PatternError(`\\${letter} is not supported`);
    return known;
  }

  #add(set: Uint8Array, member: number | Uint8Array): void {
    if (typeof member !== "number") {
      for (const [code, is] of member.entries()) if (is === 1) this.#add(set, code);
      return;
    }
    set[member] = 1;
    const lower = member | 0x20;
    if (this.#ignoresCase && lower >= 0x61 && lower <= 0x7a) set[member ^ 0x20] = 1;
  }
}
