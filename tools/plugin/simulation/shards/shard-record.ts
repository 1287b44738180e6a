// What the checks know of one shard: the changes that its replicas have applied, its committed members, and its tokens.
import type { NodeId } from "@coterie/host";
import type { LeaderInspection } from "@coterie/log-engine";
import type { Stage } from "@coterie/simulation";
import { type Applied, amountsMax, firstBalance } from "./accounts.ts";

export interface Change extends Applied {
  /** Its place in its history, from 1. */
  readonly number: number;
  /** The sum of all amounts up to it, and the amounts of the first changes. */
  readonly total: number;
  readonly amounts: readonly number[];
  /** When a replica has first applied it. */
  readonly atMs: number;
  /** How many losses the shard had by then. */
  readonly losses: number;
}

export class ShardRecord {
  readonly number: number;
  readonly name: string;
  /** The present history. */
  readonly history: Change[] = [];
  /** Also has the changes that a recovery has lost. */
  readonly byName: Map<string, Change> = new Map();
  /** How often the shard was recovered, or restored from a backup. Only then may its history change. */
  losses = 0;
  /** The latest members that any replica has known to be committed. */
  members: LeaderInspection["members"] | undefined;
  /** Each node that has been its leader. */
  readonly leaders: Set<NodeId> = new Set();
  highestToken = 0;
  /** Until this time, the commits of transactions do not reach its replicas. */
  commitsWaitUntilMs = 0;
  readonly #holders: Map<number, object> = new Map();
  readonly #stage: Pick<Stage<unknown>, "violate"> & { readonly world: { readonly now: number } };

  constructor(stage: Stage<never>, number: number) {
    this.#stage = stage;
    this.number = number;
    this.name = `accounts.${number}`;
  }

  /** The number of a change. It is 0 for the empty state. */
  numberOf(name: string): number {
    return this.byName.get(name)?.number ?? 0;
  }

  contains(name: string): boolean {
    return name === "" || this.history[this.numberOf(name) - 1]?.name === name;
  }

  /** The balance of an account after each change, beginning with the empty state. */
  balancesOf(account: number): number[] {
    let balance = firstBalance;
    return [balance, ...this.history.map((one) => (balance += one.account === account ? one.amount : 0))];
  }

  onApply(id: NodeId, applied: Applied): void {
    const { name, after, balance } = applied;
    const at = this.numberOf(after);
    const known = this.history[at];
    if (balance < 0) this.#stage.violate("overdraft", `${name} leaves a balance of ${balance}`);
    if (!this.contains(after) || (known?.losses === this.losses && known.name !== name))
      this.#stage.violate(
        "two histories",
        `${id} applies ${name} after "${after}" in ${this.name}, whose change ${at + 1} is ${known?.name}`,
      );
    if (known?.name === name) return;
    const { total = 0, amounts = [] } = this.history[at - 1] ?? {};
    const change = {
      ...applied,
      number: at + 1,
      total: total + applied.amount,
      amounts: [...amounts, applied.amount].slice(0, amountsMax),
      atMs: this.#stage.world.now,
      losses: this.losses,
    };
    this.history.splice(at, Number.POSITIVE_INFINITY, change);
    this.byName.set(name, change);
  }

  /** Returns whether the committed members have changed. */
  observe({ id, role, members, commitIndex }: LeaderInspection): boolean {
    if (role === "leader") this.leaders.add(id);
    // After a loss, a follower that catches up passes through the earlier members again.
    else if (this.members === undefined) return false;
    if (commitIndex === 0 || members.index > commitIndex || members.index <= (this.members?.index ?? -1))
      return false;
    this.members = members;
    return true;
  }

  /** The committed voters, including the old ones of a joint configuration. */
  get voters(): NodeId[] {
    return [...new Set([...(this.members?.voters ?? []), ...(this.members?.outgoing ?? [])])];
  }

  lose(): void {
    this.losses++;
    this.members = undefined;
  }

  /** `floor` is the highest token that had been used when the holder was elected. An old leader may still start late. */
  onToken(id: NodeId, holder: object, token: number, floor: number): void {
    if ((this.#holders.get(token) ?? holder) !== holder)
      this.#stage.violate("token", `${id} is the second holder of token ${token} in ${this.name}`);
    if (token < floor)
      this.#stage.violate("token", `${id} gets token ${token} in ${this.name}, after ${floor}`);
    this.#holders.set(token, holder);
    this.highestToken = Math.max(this.highestToken, token);
  }
}
