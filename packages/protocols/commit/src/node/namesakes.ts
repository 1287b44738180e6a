import type { Host } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Participant, Target } from "../participants/participant.ts";
import { reporterOf } from "../participants/waits.ts";

/** The open coordinator that lists each participant. Several nodes can run in one process. */
const owners: WeakMap<object, Namesakes> = new WeakMap();

/** An operation finds its participant by name. So `tx.on` must not accept another participant of that name. */
export class Namesakes implements Disposable {
  readonly #host: Host;
  readonly #listed: ReadonlyMap<string, Participant>;

  constructor(host: Host, listed: ReadonlyMap<string, Participant>) {
    this.#host = host;
    this.#listed = listed;
    for (const participant of listed.values()) owners.set(participant, this);
  }

  /** Throws `OptionError`, unless the operation would reach the data of `target`. */
  check(target: Target<unknown>): void {
    const { name, node } = target;
    const listed = this.#listed.get(name);
    if (listed === undefined || listed === target || node !== undefined || !("prepare" in target)) return;
    if (haveSameData(listed, target as Participant)) return;
    const { id } = this.#host;
    const owner = owners.get(target);
    if (owner !== undefined && owner.#host.id !== id)
      throw new OptionError(
        `This participant ${name} belongs to node ${owner.#host.id}, but the transaction runs on node ${id}. Call tx.on({ node: "${owner.#host.id}", name: "${name}", session: participant.session }).`,
      );
    throw new OptionError(
      `tx.on got a participant ${name} that is not the one in the participants of node ${id}. Pass the listed one, or give each database its own name and list them all.`,
    );
  }

  [Symbol.dispose](): void {
    for (const participant of this.#listed.values())
      if (owners.get(participant) === this) owners.delete(participant);
  }
}

function haveSameData(one: Participant, other: Participant): boolean {
  const pool = reporterOf(one)?.connections;
  return (
    Boolean(one.shared && other.shared) || (pool !== undefined && pool === reporterOf(other)?.connections)
  );
}
