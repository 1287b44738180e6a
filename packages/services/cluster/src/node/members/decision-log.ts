import type { Membership } from "@coterie/gossip";
import { errorText, type Host, type Log, type LogFields, withoutContext } from "@coterie/node-kit";
import { jsonCodec } from "@coterie/node-kit/wire";
import type { Channel } from "@coterie/ports";
import type { Decision, DecisionLine } from "../../cluster.ts";
import type { Change } from "../../core/next-change.ts";

const linesMax = 100;

/** A decision as a line for a log. */
export function describeDecision({ group, change, error }: Decision): string {
  const outcome = error ? ` This is not possible yet: ${errorText(error)}` : "";
  return `Group ${group}: ${effectOf(change)}, because ${change.reason}.${outcome}`;
}

function effectOf(change: Change): string {
  switch (change.type) {
    case "add":
      return `${change.node} gets a copy of the data`;
    case "remove":
      return `${change.node} is no longer a member`;
    case "replace":
      return `${change.joining} votes instead of ${change.leaving}`;
    case "voters":
      return `the voters are ${change.voters.join(", ")}`;
  }
}

/** Writes this node's decisions to the program's log, and sends them to the other nodes, so that each node can list them. */
export class DecisionLog implements Disposable {
  readonly #host: Host;
  readonly #membership: Membership;
  readonly #log: ((line: string) => void) | undefined;
  readonly #structured: Log | undefined;
  readonly #channel: Channel<DecisionLine>;
  #lines: readonly DecisionLine[] = [];

  constructor(
    host: Host,
    membership: Membership,
    log: ((line: string) => void) | undefined,
    structured?: Log,
  ) {
    this.#host = host;
    this.#membership = membership;
    this.#log = log;
    this.#structured = structured;
    this.#channel = host.transport.open("cluster/decisions", jsonCodec<DecisionLine>(), { droppable: true });
    this.#channel.receive((_, line) => this.#keep(line));
  }

  get lines(): readonly DecisionLine[] {
    return this.#lines;
  }

  write(text: string, isProblem = false, kind?: DecisionLine["kind"], fields?: LogFields): void {
    const { id: leader, clock } = this.#host;
    const line = { at: clock.wall(), leader, text, isProblem, ...(kind && { kind }) };
    this.#keep(line);
    for (const { id } of this.#membership.alive()) if (id !== leader) this.#channel.send(id, line);
    this.writeHere(text, isProblem, { kind, ...fields });
  }

  /** Writes only to the program's log, because each node sees the event for itself. */
  writeHere(text: string, isProblem: boolean, fields?: LogFields): void {
    this.#structured?.write(isProblem ? "warn" : "info", text, fields);
    try {
      withoutContext(() => this.#log?.(text));
    } catch (error) {
      this.#host.warn(`The option log has thrown an error: ${errorText(error)}`);
    }
  }

  #keep(line: DecisionLine): void {
    this.#lines = [...this.#lines.slice(1 - linesMax), line];
  }

  [Symbol.dispose](): void {
    this.#channel[Symbol.dispose]();
  }
}
