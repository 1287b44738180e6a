import type { Command, Comparison, Operation, Transaction } from "../../src/core/commands.ts";
import type { KeyRange } from "../../src/core/key-range.ts";
import type { KeyValue } from "../../src/core/keyspace/versions.ts";

interface ModelLease {
  readonly ttlMs: number;
  deadline: number;
}

/** The store as one would explain it: a whole copy of all keys for each revision. Nothing is ever forgotten. */
export class Model {
  /** Index: revision. */
  readonly copies: Map<string, KeyValue>[] = [new Map(), new Map()];
  readonly leases = new Map<number, ModelLease>();

  get revision() {
    return this.copies.length - 1;
  }

  get keys() {
    return this.copies.at(-1)!;
  }

  in({ from, to }: KeyRange, revision = this.revision): KeyValue[] {
    return [...this.copies[revision]!.values()]
      .filter(({ key }) => key >= from && (to === null || key < to))
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  apply(command: Command, { index, time }: { index: number; time: number }): void {
    const over = [...this.leases].filter(([, { deadline }]) => deadline <= time);
    for (const [id] of over.sort(([a, x], [b, y]) => x.deadline - y.deadline || a - b)) this.end(id);
    if (command.type === "grant")
      this.leases.set(index, { ttlMs: command.ttlMs, deadline: time + command.ttlMs });
    else if (command.type === "revoke") this.end(command.lease);
    else if (command.type === "renew") {
      const lease = this.leases.get(command.lease);
      if (lease) lease.deadline = time + lease.ttlMs;
    } else if (command.type === "transaction") this.change(this.chosen(command));
  }

  /** Those within it look at the same state. */
  chosen(transaction: Transaction): Operation[] {
    const steps = transaction.if.every((one) => this.holds(one)) ? transaction.do : transaction.else;
    return steps.flatMap((step) => (step.type === "nested" ? this.chosen(step) : [step]));
  }

  holds({ keys, target, relation, operand }: Comparison): boolean {
    const found = this.in(keys).map((one) => one[target]);
    if (found.length === 0 && target === "value") return false;
    if (found.length === 0) found.push(0);
    return found.every((one) => {
      if (relation === "=") return one === operand;
      if (relation === "!=") return one !== operand;
      return relation === "<" ? one < operand : one > operand;
    });
  }

  change(operations: readonly Operation[]): void {
    if (operations.some((one) => one.type === "put" && one.lease !== 0 && !this.leases.has(one.lease)))
      return;
    const next = new Map(this.keys);
    const revision = this.revision + 1;
    for (const operation of operations) {
      if (operation.type === "put") {
        const { key, value, lease } = operation;
        const { created = revision, version = 0 } = next.get(key) ?? {};
        next.set(key, { key, value, lease, created, revision, version: version + 1 });
      } else if (operation.type === "delete") for (const { key } of this.in(operation.keys)) next.delete(key);
    }
    const isChanged =
      next.size !== this.keys.size || [...next.values()].some((one) => one.revision === revision);
    if (isChanged) this.copies.push(next);
  }

  end(id: number): void {
    if (!this.leases.delete(id)) return;
    const kept = [...this.keys].filter(([, { lease }]) => lease !== id);
    if (kept.length < this.keys.size) this.copies.push(new Map(kept));
  }
}
