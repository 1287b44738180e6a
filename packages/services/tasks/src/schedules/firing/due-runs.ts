import { withoutContext } from "@coterie/node-kit";

/** How many runs are being added at a time. A queue that is full must leave room for the others. */
const addingMax = { all: 1_000, perName: 250 };

/** A schedule with a run that is due. */
export interface Due {
  readonly declaration: { readonly name: string };
  /** Tries to add one run. Resolves with whether a run is still due. Never rejects. */
  attempt(): Promise<boolean>;
  /** Called if no further attempt is made. */
  giveUp(): void;
}

/** The due schedules of one name, first come, first served. */
interface Line {
  readonly name: string;
  /** The next schedule is the last. */
  front: Due[];
  readonly back: Due[];
  adding: number;
}

/** Adds a limited number of runs at a time, so that the other schedules wait at almost no cost. The names take turns. */
export class DueRuns {
  readonly #lines: Map<string, Line> = new Map();
  /** The lines whose next schedule may start. */
  readonly #ready: Set<Line> = new Set();
  #adding = 0;
  #idle: PromiseWithResolvers<void> | undefined;

  add(due: Due): void {
    const { name } = due.declaration;
    const line = this.#lines.get(name) ?? { name, front: [], back: [], adding: 0 };
    this.#lines.set(name, line);
    line.back.push(due);
    this.#update(line);
  }

  /** Resolves when no run is left. */
  get idle(): Promise<void> {
    if (this.#lines.size === 0) return Promise.resolve();
    this.#idle ??= Promise.withResolvers();
    return this.#idle.promise;
  }

  /** Gives up the runs whose attempt has not started. */
  clear(): void {
    this.#ready.clear();
    for (const line of this.#lines.values()) {
      for (const due of line.front.splice(0).concat(line.back.splice(0))) due.giveUp();
      this.#update(line);
    }
  }

  #update(changed: Line): void {
    if (mayStart(changed)) this.#ready.add(changed);
    else if (changed.adding === 0) this.#lines.delete(changed.name);
    for (const line of this.#ready) {
      if (this.#adding >= addingMax.all) return;
      this.#ready.delete(line);
      if (line.front.length === 0) line.front = line.back.splice(0).reverse();
      this.#adding++;
      line.adding++;
      void withoutContext(() => this.#attempt(line, line.front.pop()!));
      if (mayStart(line)) this.#ready.add(line);
    }
    if (this.#lines.size > 0) return;
    this.#idle?.resolve();
    this.#idle = undefined;
  }

  async #attempt(line: Line, due: Due): Promise<void> {
    if (await due.attempt()) line.back.push(due);
    this.#adding--;
    line.adding--;
    this.#update(line);
  }
}

function mayStart({ front, back, adding }: Line): boolean {
  return front.length + back.length > 0 && adding < addingMax.perName;
}
