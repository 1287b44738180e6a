import { inspect } from "node:util";

const linesMax = 50;

interface Line {
  readonly atMs: number;
  readonly text: string;
  /** The title of the work that the line is about. */
  readonly about: string | undefined;
}

/** The latest attempt of a job, message, step or call. */
interface Attempt {
  readonly node: string;
  /** What has happened to its node, such as "crashed". */
  fault?: string | undefined;
  hasThrown?: boolean;
}

export const brief = (value: unknown): string => {
  const text = inspect(value, { depth: 2, breakLength: Number.POSITIVE_INFINITY, compact: true });
  return text.length > 100 ? `${text.slice(0, 99)}…` : text;
};

const capital = (text: string): string => text[0]!.toUpperCase() + text.slice(1);

/** What has happened in a run, in the application's terms. */
export class Story {
  /** One sentence for each work that ran again because of a fault, by its title. */
  readonly repeats: Map<string, string> = new Map();
  /** The node that is cut off. */
  cutOff: string | undefined;
  readonly #now: () => number;
  readonly #lines: Line[] = [];
  readonly #attempts: Map<string, Attempt> = new Map();

  constructor(now: () => number) {
    this.#now = now;
  }

  add(text: string, about?: string): void {
    this.#lines.push({ atMs: this.#now(), text: capital(text), about });
  }

  started(title: string, node: string, input: unknown, mayRepeat: boolean): void {
    const before = this.#attempts.get(title);
    if (mayRepeat)
      this.#attempts.set(title, { node, fault: node === this.cutOff ? "was cut off" : undefined });
    if (before?.fault && !before.hasThrown) {
      const text = `${title} ran on node ${before.node}, ${before.node} ${before.fault}, and it ran again on node ${node}.`;
      this.repeats.set(title, capital(text));
    }
    const given = before || input === undefined ? "" : `, with ${brief(input)}`;
    this.add(`${title} starts${before ? " AGAIN" : ""} on node ${node}${given}.`, title);
  }

  threw(title: string, node: string, error: unknown): void {
    const attempt = this.#attempts.get(title);
    if (attempt?.node === node && !attempt.fault) attempt.hasThrown = true;
    this.add(`${title} throws on node ${node}: ${String(error).split("\n")[0]}`, title);
  }

  fault(node: string, text: string, verb: string): void {
    for (const attempt of this.#attempts.values()) if (attempt.node === node) attempt.fault ??= verb;
    this.add(text);
  }

  /** A long story keeps the faults, and the work that they have hit. */
  toString(): string {
    let lines = this.#lines;
    if (lines.length > linesMax && this.repeats.size > 0)
      lines = lines.filter(({ about }) => about === undefined || this.repeats.has(about));
    if (lines.length > linesMax) {
      const latest = new Set(lines.filter(({ about }) => about !== undefined).slice(-linesMax / 2));
      lines = lines.filter((line) => line.about === undefined || latest.has(line)).slice(-linesMax);
    }
    const left = this.#lines.length - lines.length;
    return [
      ...lines.map(({ atMs, text }) => `${(atMs / 1_000).toFixed(3).padStart(10)} s  ${text}`),
      ...(left > 0 ? [`  (${left} other events are left out.)`] : []),
    ].join("\n");
  }
}
