import { type Deadline, sleep } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import type { Entry, Keys, Store } from "@coterie/store";
import { nodesPrefix, ObjectKeys, reserveKey } from "../core/keys.ts";
import { decodeMember, type Member, Placement } from "../core/placement.ts";
import { decodeRecord, type ObjectRecord } from "../core/storage/record.ts";
import { decode } from "../core/values/json.ts";
import { ObjectVersionError } from "../errors.ts";
import { spoken } from "../workflows/replay/execution.ts";
import { markKey } from "../workflows/search/run-index.ts";
import type { RunState, StoredRun } from "../workflows/state.ts";
import { readSteps } from "../workflows/stored-steps.ts";
import { lineOf } from "./texts.ts";
import type { ObjectAddress, RunRow, TypeAddress } from "./views.ts";

const sliceMs = 10;

/** Reads this node's copy of the store for one request. That needs no majority, and wakes no object. */
export class Reading {
  readonly clock: Clock;
  readonly #store: Store;
  readonly #deadline: Deadline;
  readonly #placements: Map<string, Placement> = new Map();
  readonly #reserves: Map<string, number> = new Map();
  #pausedAt: number;

  constructor(clock: Clock, store: Store, deadline: Deadline) {
    this.clock = clock;
    this.#store = store;
    this.#deadline = deadline;
    this.#pausedAt = clock.now();
  }

  async get(key: string): Promise<Entry | null> {
    await this.#pauseIfDue();
    return this.#store.get(key, { ...this.#deadline.rest(), consistency: "stale" });
  }

  async range(keys: Keys, limit: number): Promise<{ entries: readonly Entry[]; hasMore: boolean }> {
    await this.#pauseIfDue();
    const options = { ...this.#deadline.rest(), limit, consistency: "stale" } as const;
    const { entries, rest } = await this.#store.range(keys, options);
    return { entries, hasMore: rest !== null && entries.length > 0 };
  }

  /** A local read resolves without a turn of the event loop. */
  async #pauseIfDue(): Promise<void> {
    if (this.clock.now() - this.#pausedAt < sliceMs) return;
    await sleep(this.clock, 0);
    this.#pausedAt = this.clock.now();
  }

  /** The processes that run the objects with this prefix. */
  async placement(prefix: string): Promise<Placement> {
    const known = this.#placements.get(prefix);
    if (known) return known;
    const all = nodesPrefix(prefix);
    const members = new Map<string, Member>();
    for (let from: string | undefined = all; from !== undefined;) {
      const { entries, hasMore } = await this.range({ prefix: all, from }, 200);
      for (const { key, value } of entries) {
        const member = decodeMember(key.slice(all.length), value);
        if (member) members.set(member.id, member);
      }
      from = hasMore ? `${entries.at(-1)!.key}\0` : undefined;
    }
    const placement = new Placement(members);
    this.#placements.set(prefix, placement);
    return placement;
  }

  /** Like `readMark`. If no worker has ever started, there is no reserve, and nothing that a worker could have left out. */
  async isIndexed({ prefix, type }: TypeAddress): Promise<boolean> {
    if (!this.#reserves.has(prefix))
      this.#reserves.set(prefix, (await this.get(reserveKey(prefix)))?.revision ?? 0);
    const reserve = this.#reserves.get(prefix)!;
    return reserve === 0 || (await this.get(markKey(prefix, type)))?.value === String(reserve);
  }

  /** Undefined if there is no such run. Throws `ObjectVersionError`. */
  async run(address: ObjectAddress): Promise<FoundRecord | undefined> {
    const entry = await this.get(keysAt(address).record);
    return entry ? runIn(entry.value) : undefined;
  }
}

export interface FoundRecord {
  readonly run: RunState;
  readonly record: ObjectRecord;
}

export const keysAt = ({ prefix, type, name }: ObjectAddress): ObjectKeys =>
  new ObjectKeys(prefix, type, name);

/** Undefined unless the record is that of a run. Throws `ObjectVersionError`. */
export function runIn(text: string): FoundRecord | undefined {
  const record = decodeRecord(text);
  try {
    const run = record.state === null ? null : (decode(record.state) as StoredRun | null)?.run;
    return typeof run?.digest === "string" && Array.isArray(run.open)
      ? { run: readSteps(run), record }
      : undefined;
  } catch (cause) {
    throw new ObjectVersionError("The state of this run has an unknown format. Update this node.", { cause });
  }
}

export function runRow({ prefix, type, name }: ObjectAddress, run: RunState): RunRow {
  const { status, startedAt, endedAt, tags = [], error, open } = run;
  const waitingFor = open.slice(0, 3).map((step) => `${spoken(step.kind)} "${step.name}"`);
  const parent = run.parent && { prefix, type: run.parent.type, name: run.parent.id };
  return {
    prefix,
    type,
    name,
    status,
    startedAt,
    endedAt,
    tags,
    parent,
    error: error && lineOf(error),
    waitingFor,
  };
}
