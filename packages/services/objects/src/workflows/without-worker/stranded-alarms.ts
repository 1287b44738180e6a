import { type Due, dueKey, indexPrefix, ObjectKeys, parseDue, runsPrefix } from "../../core/keys.ts";
import { parkedAt } from "../../core/storage/record.ts";
import type { Parts } from "../../node/parts.ts";
import type { Registry } from "../../node/placement/registry.ts";
import { type Need, needOf } from "./without-code.ts";

type OwnParts = Pick<Parts, "host" | "store" | "stopped"> & { readonly options: { readonly prefix: string } };
type Members = Pick<Registry, "isListed" | "placement">;

export const checkEveryMs = 10_000;
/** A node that restarts has this long to come back before its types count as missing. */
const overdueMs = 10_000;
/** For each type, only this many alarms are counted. */
const countMax = 1_000;
const repeatMs = 3_600_000;

/** Looks for alarms that will not run unless the operator acts. Sleeps, retries and steps of workflows have alarms too. */
export class StrandedAlarms {
  /** Alarms that are overdue, and whose type or version no running node has. */
  stranded = 0;
  parked = 0;
  /** The workflows without a worker that have runs to delete. */
  expired: readonly string[] = [];
  readonly #parts: OwnParts;
  readonly #registry: Members;
  /** When the next warning about a type is due. */
  readonly #warnAt: Map<string, number> = new Map();

  constructor(parts: OwnParts, registry: Members) {
    this.#parts = parts;
    this.#registry = registry;
  }

  /** Reads this node's copy of the index. Throws the store's errors. */
  async check(): Promise<void> {
    const { host, options } = this.#parts;
    const { prefix } = options;
    if (!this.#registry.isListed) return;
    let [stranded, parked] = [0, 0];
    const expired: string[] = [];
    for (let from = indexPrefix(prefix); ;) {
      const [first] = await this.#read(from, `${indexPrefix(prefix).slice(0, -1)}0`, 1);
      if (first === undefined) break;
      const { type } = first;
      const at = (time: number): string => dueKey(prefix, type, Math.max(0, Math.floor(time)));
      const before = host.clock.wall() - overdueMs;
      const overdue = first.at < before ? await this.#read(at(first.at), at(before), countMax) : [];
      const { placement } = this.#registry;
      const homeless = overdue.filter(({ name, version }) => !placement.home(type, name, version));
      const needs: Need[] = [];
      for (const due of homeless) needs.push(await this.#needOf(due));
      const found = homeless.filter((_, index) => needs[index] === "code");
      if (needs.includes("deletion") && (await this.#isWorkflow(type))) expired.push(type);
      this.#tell(type, found);
      stranded += found.length;
      from = at(parkedAt + 1);
      parked += (await this.#read(at(parkedAt), from, countMax)).length;
    }
    Object.assign(this, { stranded, parked, expired });
  }

  async #needOf({ type, name }: Due): Promise<Need> {
    const { host, store, options, stopped: signal } = this.#parts;
    const entry = await store.get(new ObjectKeys(options.prefix, type, name).record, {
      signal,
      consistency: "stale",
    });
    return needOf(name, entry?.value, host.clock.wall());
  }

  async #isWorkflow(type: string): Promise<boolean> {
    const { store, options, stopped: signal } = this.#parts;
    const prefix = `${runsPrefix(options.prefix)}${type}/`;
    return (await store.range({ prefix }, { limit: 1, signal, consistency: "stale" })).entries.length > 0;
  }

  async #read(from: string, to: string, limit: number): Promise<Due[]> {
    const { store, options, stopped: signal } = this.#parts;
    const { entries } = await store.range({ from, to }, { limit, signal, consistency: "stale" });
    return entries.map((entry) => parseDue(options.prefix, entry));
  }

  #tell(type: string, [first, ...others]: readonly Due[]): void {
    const { host } = this.#parts;
    if (first === undefined) return void this.#warnAt.delete(type);
    if (host.clock.now() < (this.#warnAt.get(type) ?? Number.NEGATIVE_INFINITY)) return;
    this.#warnAt.set(type, host.clock.now() + repeatMs);
    const more = others.length > 0 ? ` and ${others.length} more` : "";
    host.warn(
      `${type}/${first.name}${more} cannot continue, because no running node defines ${type} with version ${first.version || 1} or higher. Start a node or a worker that does.`,
    );
  }
}
