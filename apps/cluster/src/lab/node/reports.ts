import type { Membership } from "@coterie/gossip";
import type { Host, NodeId } from "@coterie/host";
import { decodeCommand } from "@coterie/state-machine";
import type { KeyRange } from "@coterie/store/internal/face";
import { createRpc, jsonCodec, type Method, type Rpc } from "@coterie/transport";
import type { ConsensusName } from "../../consensus.ts";
import { Command } from "../../gen/store.ts";
import type { StoreLog } from "../../node/consensus.ts";
import type { Keys } from "../../node/keys.ts";
import { memberStatus } from "../../node/replicated-store.ts";
import { describeStored, keyOut } from "../../store/store-codec.ts";
import { LatestResponses } from "../view/latest-responses.ts";
import type { Election, GroupView, LogView, RangeView, Report } from "../view/view.ts";

/** `tryLinks`: whether the receiver should measure its own links as well. */
interface Request {
  readonly tryLinks: boolean;
}

const method: Method<Request, Report> = {
  name: "coterie.Reports/Report",
  request: jsonCodec(),
  response: jsonCodec(),
};

/** A link without a response within this time is shown as broken. */
const answerMs = 1_000;
const logMax = 24;
const electionsMax = 20;
const whatMax = 80;
/** Larger log entries are not decoded. Decoding them for each report would delay heartbeats, and cause elections. */
const decodedBytesMax = 2_048;

/** The response of another member to the latest request. */
interface Response {
  /** Undefined if the member did not respond in time. */
  readonly report: Report | undefined;
  readonly roundTripMs: number | null;
}

/**
 * Collects the members' reports for the page. Links are only measured while a page is open: for each request for a report, the
 * node asks all other nodes once.
 */
export class Reports implements Disposable {
  readonly #consensus: ConsensusName;
  readonly #host: Host;
  readonly #keys: Keys;
  /** The log of the first group. */
  readonly #log: StoreLog;
  readonly #gossip: Membership | undefined;
  readonly #calls: Rpc;
  readonly #responses = new LatestResponses<Response>();
  readonly #elections: Election[] = [];

  constructor(consensus: ConsensusName, host: Host, keys: Keys, gossip: Membership | undefined) {
    const { log } = keys;
    this.#consensus = consensus;
    this.#host = host;
    this.#keys = keys;
    this.#log = log;
    this.#gossip = gossip;
    this.#calls = createRpc(host, { channel: "reports" });
    this.#calls.serve(method, ({ tryLinks }) => {
      if (tryLinks) void this.#askAll(false);
      return this.#report();
    });
    log.on("role", ({ role, term, leader }) => {
      this.#elections.push({ at: host.clock.wall(), role, term, leader: leader ?? undefined });
      if (this.#elections.length > electionsMax) this.#elections.shift();
    });
  }

  /** This node's report. */
  own(): Report {
    void this.#askAll(false);
    return this.#report();
  }

  /** The report of each member; undefined if the member does not respond to this node. */
  async all(): Promise<ReadonlyMap<NodeId, Report | undefined>> {
    const responses = await this.#askAll(true);
    const others = Array.from(responses, ([id, { report }]) => [id, report] as const);
    return new Map([...others, [this.#host.id, this.#report()]]);
  }

  #askAll(tryLinks: boolean): Promise<ReadonlyMap<NodeId, Response>> {
    const { voters, learners } = this.#log.status();
    const members = new Set([...voters, ...learners]);
    // Nodes that have not been added to the cluster yet are only known by gossip.
    for (const { id } of this.#gossip?.alive() ?? []) members.add(id);
    members.delete(this.#host.id);
    return this.#responses.request(members, (id) => this.#ask(id, tryLinks));
  }

  async #ask(id: NodeId, tryLinks: boolean): Promise<Response> {
    const { clock } = this.#host;
    const began = clock.now();
    try {
      const report = await this.#calls.call(id, method, { tryLinks }, { timeoutMs: answerMs });
      return { report, roundTripMs: clock.now() - began };
    } catch {
      // After any error, the page shows that the node does not respond.
      return { report: undefined, roundTripMs: null };
    }
  }

  #report(): Report {
    return {
      ...memberStatus(this.#log),
      consensus: this.#consensus,
      sockets: this.#host.transport.sockets,
      health: Object.fromEntries((this.#gossip?.members() ?? []).map((member) => [member.id, member.state])),
      links: Object.fromEntries(
        Array.from(this.#responses.latest, ([other, { roundTripMs }]) => [other, roundTripMs]),
      ),
      groups: groupViews(this.#keys),
      log: this.#lastEntries(),
      elections: this.#elections,
    };
  }

  #lastEntries(): LogView[] {
    const { log } = this.#log.inspect();
    const first = Math.max(log.base.index + 1, log.lastIndex - logMax + 1);
    return Array.from({ length: Math.max(0, log.lastIndex - first + 1) }, (_, i) => {
      const entry = log.entry(first + i);
      return { index: first + i, term: log.term(first + i)!, what: entry ? describe(entry) : "on disk" };
    });
  }

  [Symbol.dispose](): void {
    this.#calls[Symbol.dispose]();
  }
}

type Entry = NonNullable<ReturnType<ReturnType<StoreLog["inspect"]>["log"]["entry"]>>;

/** Describes a log entry in a few words. */
export function describe({ kind, data }: Entry): string {
  if (kind !== 0) return kind === 1 ? "a new leader's first entry" : "members";
  if (data.length > decodedBytesMax) return `a command of ${data.length.toLocaleString("en")} bytes`;
  const logged = decodeCommand(data);
  if (logged.kind !== "plain" && logged.kind !== "once") return `${logged.kind} a session`;
  return describeCommand(Command.decode(logged.command)).slice(0, whatMax);
}

function describeCommand({ kind }: Command): string {
  if (kind === undefined) return "unknown";
  switch (kind.$case) {
    case "fill":
      return "restore";
    case "together":
      return `together: ${kind.value.commands.map(describeCommand).join(", ")}`;
    case "move":
      return "migrate to the store";
    case "stored":
      return describeStored(kind.value.command);
    default:
      return `${kind.$case} ${kind.value.key}`;
  }
}

const rangesMax = 10;

const rangeView = ({ from, to }: KeyRange): RangeView => ({
  from: keyOut(from),
  until: to === null ? undefined : keyOut(to),
});

/** This node's state of the groups that share the keys. */
function groupViews({ groups }: Keys): GroupView[] {
  return groups.map(({ name, log, machine }) => {
    const { leader, term } = log.status();
    const { keyspace, owned, migration } = machine.state;
    return {
      name,
      leader: leader ?? undefined,
      term,
      keys: keyspace.size,
      ranges: owned.now.slice(0, rangesMax).map(rangeView),
      rangeCount: owned.now.length,
      leaving: migration && {
        ...rangeView(migration.keys),
        to: groups[migration.to]?.name ?? String(migration.to),
      },
    };
  });
}
