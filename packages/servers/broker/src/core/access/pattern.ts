import { type Expression, PatternError, type Place, parsePattern, wordBytes } from "./pattern-syntax.ts";

// Every member matches the patterns of permissions and policies while it applies the log. JavaScript's RegExp backtracks, so a
// pattern such as `(a+)+$` would stall all members at once. RE2 lacks lookahead, which policies such as `^(?!amq\.)` need.
// This matcher follows all states of an automaton at once. It needs at most (states × bytes of the name) steps.

const statesMax = 2_048;
const sourceLengthMax = 4_096;
const resultsMax = 256;
/** The size of the cache of patterns, in states. */
const cachedStatesMax = 262_144;

/** A state reads a byte, or passes if its condition holds, or leads to several states. */
interface Step {
  readonly accepts?: Uint8Array;
  readonly place?: Place;
  readonly look?: Look;
  readonly next: number[];
}

interface Look {
  readonly start: number;
  readonly isAhead: boolean;
  readonly isNot: boolean;
}

/** The state in which the pattern, or one of its lookarounds, has matched. */
const matched = 0;

/** A regular expression that is searched for in names. */
export class Pattern {
  readonly #steps: Step[] = [{ next: [] }];
  readonly #start: number;
  readonly #results: Map<string, boolean> = new Map();

  /** Throws `PatternError`. */
  constructor(source: string) {
    if (source.length > sourceLengthMax)
      throw new PatternError(`it is longer than ${sourceLengthMax} characters`);
    this.#start = this.#compile(parsePattern(source), matched, false);
  }

  get states(): number {
    return this.#steps.length;
  }

  #add(step: Step): number {
    if (this.#steps.length === statesMax) throw new PatternError(`it needs more than ${statesMax} states`);
    return this.#steps.push(step) - 1;
  }

  /** Adds at least one state, and returns the first. After the expression, the automaton goes to `next`. */
  #compile(expression: Expression, next: number, isBackwards: boolean): number {
    const compile = (part: Expression, then: number): number => this.#compile(part, then, isBackwards);
    switch (expression.kind) {
      case "byte":
        return this.#add({ accepts: expression.accepts, next: [next] });
      case "place":
        return this.#add({ place: expression.place, next: [next] });
      case "choice":
        return this.#add({ next: expression.parts.map((part) => compile(part, next)) });
      case "sequence": {
        if (expression.parts.length === 0) return this.#add({ next: [next] });
        const parts = isBackwards ? expression.parts : expression.parts.toReversed();
        return parts.reduce((then, part) => compile(part, then), next);
      }
      case "look": {
        // One backward pass over the name finds all positions at which a lookahead matches.
        const { body, isAhead, isNot } = expression;
        const look = { start: this.#compile(body, matched, isAhead), isAhead, isNot };
        return this.#add({ look, next: [next] });
      }
      case "repeat": {
        const { body, min, max } = expression;
        let first = this.#add({ next: [next] });
        if (max === Number.POSITIVE_INFINITY) this.#steps[first]!.next.push(compile(body, first));
        else for (let i = min; i < max; i++) first = this.#add({ next: [compile(body, first), next] });
        for (let i = 0; i < min; i++) first = compile(body, first);
        return first;
      }
    }
  }

  /** Whether the pattern matches a part of the name. */
  test(name: string): boolean {
    const known = this.#results.get(name);
    if (known !== undefined) return known;
    const result = this.#ends(Buffer.from(name), this.#start, false, new Map()).includes(1);
    if (this.#results.size === resultsMax) this.#results.clear();
    this.#results.set(name, result);
    return result;
  }

  /** Marks the positions at which a match ends that began anywhere. */
  #ends(name: Uint8Array, start: number, isBackwards: boolean, looked: Map<Look, Uint8Array>): Uint8Array {
    const ends = new Uint8Array(name.length + 1);
    const visitedIn = new Uint32Array(this.#steps.length);
    const holds = (look: Look, at: number): boolean => {
      if (!looked.has(look)) looked.set(look, this.#ends(name, look.start, look.isAhead, looked));
      return (looked.get(look)![at] === 1) !== look.isNot;
    };
    let current: number[] = [];
    let following: number[] = [];
    for (let round = 1; round <= ends.length; round++) {
      const at = isBackwards ? ends.length - round : round - 1;
      const byte = name[isBackwards ? at - 1 : at];
      for (let state: number | undefined = start; state !== undefined; state = current.pop()) {
        if (visitedIn[state] === round) continue;
        visitedIn[state] = round;
        const { accepts, place, look, next } = this.#steps[state]!;
        if (state === matched) ends[at] = 1;
        else if (accepts !== undefined) {
          if (byte !== undefined && accepts[byte] === 1) following.push(next[0]!);
        } else if (place !== undefined ? isAt(place, name, at) : look === undefined || holds(look, at))
          for (const other of next) current.push(other);
      }
      [current, following] = [following, current];
    }
    return ends;
  }
}

function isAt(place: Place, name: Uint8Array, at: number): boolean {
  if (place === "A") return at === 0;
  if (place === "z") return at === name.length;
  if (place === "Z") return at === name.length || (at === name.length - 1 && name[at] === 10);
  return (wordBytes[name[at - 1] ?? 0] !== wordBytes[name[at] ?? 0]) === (place === "b");
}

const compiled: Map<string, Pattern | undefined> = new Map();
let cachedStates = 0;

/** The compiled pattern, from a cache. Undefined if the pattern is invalid. */
export function patternOf(source: string): Pattern | undefined {
  if (compiled.has(source)) return compiled.get(source);
  let pattern: Pattern | undefined;
  try {
    pattern = new Pattern(source);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
  }
  if (cachedStates > cachedStatesMax) {
    compiled.clear();
    cachedStates = 0;
  }
  // A pattern's source and results take about as much memory as 64 states.
  cachedStates += 64 + (pattern?.states ?? 0);
  compiled.set(source, pattern);
  return pattern;
}
