import {
  type Closable,
  closable,
  type Driver,
  drive,
  Events,
  type Host,
  type MetricsDescription,
  requireHost,
  Waiting,
} from "@coterie/node-kit";
import { type Chosen, OptionError, refuseUnknown, syncResult } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import { BullyCore } from "../core/bully-core.ts";
import type { ElectionCore } from "../core/election-core.ts";
import type { Elected } from "../core/leader-state.ts";
import { RingCore } from "../core/ring-core.ts";
import { NoLeaderError } from "../errors.ts";
import { Message } from "../gen/election.ts";
import { type ElectionOptions, settingsOf } from "../options.ts";

export interface ElectionEvents {
  /** The leader has changed; null while there is none. */
  leader: { readonly leader: NodeId | null; readonly term: number };
}

/** One node's view of an election. */
export interface Election extends AsyncDisposable {
  /** The leader that this node follows; null while there is none. Other nodes may have another view at the same time. */
  leader(): NodeId | null;
  /** Grows with each leader that this node follows. Nodes on two sides of a partition may use the same term. */
  readonly term: number;
  /** Resolves with the leader once there is one. Throws `NoLeaderError`, `StoppedError`, or the signal's reason. */
  elected(wait?: Wait): Promise<NodeId>;
  /** Returns a function that removes the listener. */
  on<Name extends keyof ElectionEvents>(
    name: Name,
    listener: (event: ElectionEvents[Name]) => void,
  ): () => void;
  /** Counters and gauges by name. */
  metrics(): Readonly<Record<string, number>>;
}

/** Participates in the election of a leader. Throws `OptionError`, and `ChannelInUseError` if the name is in use. */
export function createElection(host: Host, options: ElectionOptions): Election & Closable {
  requireHost("createElection", host);
  return closable(new ElectionNode(host, settingsOf(host.id, options)));
}

const without = { timedOut: (_: number, timeoutMs: number) => new NoLeaderError(timeoutMs) };

const description: MetricsDescription = {
  prefix: "election",
  gauges: {
    term: "The term of the leader that this node follows.",
    leads: "1 if this node leads, otherwise 0.",
    has_leader: "1 if this node follows a leader or leads, otherwise 0.",
  },
  counters: {
    leaders_total: "Leaders that this node has followed.",
    messages_sent_total: "Messages sent.",
  },
};

class ElectionNode implements Election {
  readonly #id: NodeId;
  readonly #core: ElectionCore;
  readonly #driver: Driver;
  readonly #events: Events<ElectionEvents> = new Events<ElectionEvents>({ leader: true });
  readonly #waiting: Waiting<NodeId>;
  readonly #timeoutMs: number;
  #waits = 0;
  #elections = 0;

  constructor(host: Host, settings: Chosen<ElectionOptions>) {
    const { nodes, algorithm, name, timeoutMs } = settings;
    const Core = algorithm === "ring" ? RingCore : BullyCore;
    this.#core = new Core({
      ...settings,
      id: host.id,
      nodes: typeof nodes === "function" ? () => syncResult("nodes", nodes()) : () => nodes,
    });
    this.#id = host.id;
    this.#timeoutMs = timeoutMs;
    this.#waiting = new Waiting(host.clock);
    let last: NodeId | undefined;
    this.#driver = drive<Message, never, Elected>(host, {
      name: `election:${name}`,
      core: this.#core,
      channel: host.transport.open(`election:${name}`, Message),
      persist: async () => {},
      perform: (elected) => {
        const { leader: peer, term } = elected;
        if (peer === null)
          host.info?.(`Election "${name}" has lost its leader.`, {
            event: "leader-lost",
            group: name,
            peer: last,
            term,
          });
        else
          host.info?.(`Election "${name}" has the new leader ${peer}.`, {
            event: "leader",
            group: name,
            peer,
            term,
          });
        last = peer ?? undefined;
        this.#changed(elected);
      },
      metrics: () => this.metrics(),
      description: {
        ...description,
        label: ["election", name],
        values: () => ({ ...this.metrics(), has_leader: Number(this.leader() !== null) }),
      },
      stopped: (error) => this.#waiting.refuseAll(() => error),
    });
  }

  #changed({ leader, term }: Elected): void {
    if (leader !== null) {
      this.#elections++;
      this.#waiting.answerUpTo(this.#waits, leader);
    }
    this.#events.emit("leader", { leader, term });
  }

  leader(): NodeId | null {
    return this.#core.state.leader;
  }

  get term(): number {
    return this.#core.state.term;
  }

  async elected(wait: Wait = {}): Promise<NodeId> {
    if (typeof wait === "object") refuseUnknown("elected", wait, ["timeoutMs", "signal"]);
    else
      throw new OptionError(
        "The argument of elected must be { timeoutMs, signal }. Await its result to get the leader.",
      );
    this.#driver.demandRunning();
    wait.signal?.throwIfAborted();
    return (
      this.leader() ?? this.#waiting.wait(++this.#waits, wait, wait.timeoutMs ?? this.#timeoutMs, without)
    );
  }

  on<Name extends keyof ElectionEvents>(
    name: Name,
    listener: (event: ElectionEvents[Name]) => void,
  ): () => void {
    return this.#events.on(name, listener);
  }

  metrics(): Readonly<Record<string, number>> {
    const { term, leader } = this.#core.state;
    const leads = leader === this.#id ? 1 : 0;
    return { term, leads, leaders_total: this.#elections, messages_sent_total: this.#core.sent };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#driver[Symbol.dispose]();
  }
}
