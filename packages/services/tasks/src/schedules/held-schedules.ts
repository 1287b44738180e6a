import { type Deadline, StoppedError } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { reasonOf } from "@coterie/queue";
import { isPassing } from "../transient-errors.ts";
import { CronTimes } from "./cron/cron-times.ts";
import { type Declaration, timesOf, titleOf, zoneOf } from "./declaration.ts";
import { overlapMsMax } from "./edits.ts";
import { MultiMap } from "./multi-map.ts";
import type { Question, Stored } from "./records/record-kinds.ts";
import type { Changer, StoredSchedules } from "./records/stored-schedules.ts";
import { askSuccessorMs as askMs, editsOf, hasStopped, needsProcess, reconnectMs } from "./successors.ts";

/** One call of `every`. */
export interface Held {
  readonly by: Changer;
  readonly identity: string;
  readonly version: string;
  readonly declaration: Declaration;
  readonly bytes: number;
  /** When the schedule was declared, or came back into force. */
  since: number;
}

/** How often a version asks about a held successor with the same times. It keeps firing in the meantime. */
const askRarelyMs = 600_000;
const batchBytes = 256_000;
const comesBack =
  "was removed or ended, but comes back because this process still declares it. Dispose of it here too. A schedule that is only ever declared with stored: true does not come back.";

/** Keeps the cluster's records in step with the schedules that end with this process. */
export class HeldSchedules {
  readonly #clock: Clock;
  readonly #stored: StoredSchedules;
  readonly #onChange: (identity: string) => void;
  readonly #all: MultiMap<Held> = new MultiMap();
  readonly #unsent = { drop: new Set<Held>(), hold: new Set<Held>(), resume: new Set<Held>() };
  /** The identities whose record may not be this process's version. */
  readonly #doubted: Set<string> = new Set();
  readonly #failed: WeakSet<Held> = new WeakSet();

  constructor(clock: Clock, stored: StoredSchedules, onChange: (identity: string) => void) {
    this.#clock = clock;
    this.#stored = stored;
    this.#onChange = onChange;
  }

  get isEmpty(): boolean {
    return this.#all.size + this.#unsent.drop.size === 0;
  }

  add(held: Held): void {
    this.#all.add(held.identity, held);
    this.#unsent.hold.add(held);
  }

  /** `isDisposed`: the program has ended the schedule, and does not just stop. */
  delete(held: Held, isDisposed: boolean): void {
    this.#all.delete(held.identity, held);
    this.#unsent.resume.delete(held);
    if (isDisposed) this.#unsent.hold.delete(held);
    if (isDisposed && !this.#all.has(held.identity)) this.#unsent.drop.add(held);
    this.#onChange(held.identity);
  }

  /** Call it when a record has changed. */
  doubt(identity: string): void {
    if (this.#all.has(identity)) this.#doubted.add(identity);
    else this.#doubted.delete(identity);
    const body = this.#all.size > 0 ? this.#stored.current(identity)?.body : undefined;
    if (body?.kind === "schedule" && body.declaration.id === undefined)
      for (const { body: sibling } of this.#stored.siblingsOf(body))
        if (this.#all.has(sibling.identity)) this.#doubted.add(sibling.identity);
  }

  /** The declaration that fires for a record. Versions with the same times share the ids of their runs. */
  of({ body }: Stored): Held | undefined {
    const all = [...this.#all.get(body.identity)].filter((held) => !this.#unsent.hold.has(held));
    return (
      all.find(({ version }) => version === body.version) ??
      all.find(({ declaration }) => timesOf(declaration) === timesOf(body.declaration))
    );
  }

  /** Writes the changes. Those that fail stay for the next call. */
  async send(timeOf: () => Deadline): Promise<void> {
    for (const action of ["drop", "hold", "resume"] as const)
      for (const [by, own] of Map.groupBy(this.#unsent[action], ({ by }) => by))
        while (own.length > 0) {
          // A declaration that the cluster refuses must not hold back the others.
          const bytes = Math.max(256, ...own.slice(0, 1_000).map((held) => held.bytes));
          const some = own.splice(0, this.#failed.has(own[0]!) ? 1 : Math.ceil(batchBytes / bytes));
          const times = new Map(some.map(({ declaration, since }) => [declaration, since]));
          // A schedule that was disposed of in the meantime ends by itself, and was not edited.
          const isNeeded = (identity: string): boolean =>
            by.isNeeded(identity) || [...this.#unsent.drop].some((held) => held.identity === identity);
          try {
            const changer = { ...by, times, isNeeded };
            const { replaced } = await this.#stored.change(action, [...times.keys()], changer, timeOf());
            for (const old of replaced)
              by.warn(`A new schedule replaces the ${old}. If both are meant to stay, give each an id.`);
          } catch (error) {
            if (isPassing(error)) return;
            const isFinal = action === "drop" || error instanceof StoppedError;
            const what = isFinal ? "was stopped before its runs began" : "cannot start, and keeps trying";
            if (action !== "drop" && !this.#failed.has(some[0]!))
              by.warn(`The ${titleOf(some[0]!.declaration)} ${what}: ${reasonOf(error)}`);
            for (const held of some) this.#failed.add(held);
            if (!isFinal) continue;
          }
          for (const held of some) this.#unsent[action].delete(held);
          for (const { identity } of some) this.#onChange(identity);
        }
  }

  /** Brings back each schedule whose successor's code has stopped. Returns the questions that find this out. */
  review(warn: (text: () => string) => void): Question[] {
    const [stored, now, wall] = [this.#stored, this.#clock.now(), Math.floor(this.#clock.wall())];
    const questions: Question[] = [];
    for (const identity of this.#doubted) {
      const held = [...this.#all.get(identity)].at(-1)!;
      if (this.#unsent.hold.has(held)) continue;
      const own = stored.all.get(identity);
      const ended = own && stored.retirementOf(own);
      const rival = ended ? stored.current(ended.body.successor ?? identity) : own;
      const firing = own && !ended ? this.of(own) : undefined;
      const isRivalHeld = rival?.body.kind === "held";
      const asked = rival && stored.questionOf(rival);
      const isInForce = firing !== undefined && firing.version === own!.body.version;
      // The own record keeps firing here in the meantime. A held edit ends by itself, but a stored one does not.
      let edits: Stored[] = [];
      if (ended?.body.kind === "retired" && !ended.body.successor) edits = editsOf(stored, own!);
      else if (isInForce && isRivalHeld)
        edits = editsOf(stored, own!).filter((edit) => edit.body.kind === "schedule" && needsProcess(edit));
      if (edits.length > 0 && edits.every(needsProcess)) {
        const findings = edits.map((edit) => hasStopped(stored, edit, { now, wall, askMs }));
        for (const one of findings) if (typeof one === "object") questions.push(one);
        if (findings.every((one) => one === true))
          this.#unsent.hold.add(ended ? Object.assign(held, { since: wall }) : held);
      } else if (isInForce) this.#doubted.delete(identity);
      else if (rival === undefined || (ended && now - ended.readAt > overlapMsMax)) {
        held.since = rival || ended?.body.successor ? wall : Math.max(held.since, ended?.body.at ?? wall);
        if (!this.#unsent.resume.has(held)) warn(() => `The ${titleOf(held.declaration)} ${comesBack}`);
        this.#unsent.resume.add(held);
      } else if (!needsProcess(rival)) continue;
      else if (asked?.body.kind === "question") {
        if (now - asked.readAt < askMs + (isRivalHeld ? 0 : reconnectMs)) continue;
        // The successor has stopped shortly before the question, and may not have recorded its last run.
        const { declaration } = rival.body;
        const from = asked.body.at - askMs;
        held.since =
          new CronTimes(declaration.pattern, zoneOf(declaration)).between(from, asked.body.at, 1)[0] ?? from;
        this.#unsent.hold.add(held);
      } else if (now - (asked ?? rival).readAt > (firing && isRivalHeld ? askRarelyMs : askMs))
        questions.push({ kind: "question", identity: rival.body.identity, record: rival.id, at: wall });
    }
    return questions;
  }
}
