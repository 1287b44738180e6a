import type { Membership } from "@coterie/gossip";
import type { Host } from "@coterie/host";
import { MembersChangeError, NotLeaderError, TimeoutError } from "@coterie/log-engine";
import type { MemberView } from "@coterie/server/internal";
import { changeMembers, type MemberChange } from "@coterie/service-kit/internal";
import {
  CallTimeoutError,
  createRpc,
  jsonCodec,
  type Method,
  type Rpc,
  UnreachableError,
} from "@coterie/transport";
import { MembersError, StoreUnavailableError } from "../errors.ts";
import type { StoreLog } from "./consensus.ts";
import type { NodeSettings } from "./settings.ts";

export interface MembersChange {
  /** The node to add; undefined to only remove `leaving`. */
  readonly joining?: string | undefined;
  /** The address of `joining`. Default: the address known by gossip. */
  readonly address?: string | undefined;
  readonly leaving?: string | undefined;
  /** Whether to make the change even if no majority would be reachable afterwards. */
  readonly force: boolean;
  readonly timeoutMs: number;
  /** Whether a former leader has got this request, and may have carried it out. */
  readonly isRepeat?: boolean;
}

type Request = { readonly list: true } | { readonly change: MembersChange };

/** The reason why the leader did not make a change. `again`: whether a retry may succeed. */
interface Refusal {
  readonly code: string;
  readonly message: string;
  readonly again: boolean;
  readonly mayHaveHappened: boolean;
}

type Answer = { readonly members: readonly MemberView[] } | { readonly refusal: Refusal };

const method: Method<Request, Answer> = {
  name: "coterie.Members/Ask",
  request: jsonCodec(),
  response: jsonCodec(),
};

/** Extra time before a request to the leader fails, so that the leader can report its own timeout. */
const graceMs = 1_000;
/** How long to wait before a request is sent again. The leader executes a repeated request only once. */
const retryMs = 1_000;
/** How long `list` waits for the leader before it returns this node's view. */
const listMsMax = 2_000;

/** Lists and changes the cluster's members, which are the first group's members. Each node forwards requests to the leader. */
export class Members implements Disposable {
  readonly #settings: NodeSettings;
  readonly #host: Host;
  readonly #log: StoreLog;
  readonly #gossip: Membership | undefined;
  readonly #calls: Rpc;
  /** Removed nodes that gossip has not reported as failed yet. */
  readonly #removed: Set<string> = new Set();
  readonly #unlisten: (() => void) | undefined;

  constructor(settings: NodeSettings, host: Host, log: StoreLog, gossip: Membership | undefined) {
    this.#settings = settings;
    this.#host = host;
    this.#log = log;
    this.#gossip = gossip;
    this.#calls = createRpc(host, { channel: "members" });
    this.#calls.serve(method, (request) => this.#answer(request), { once: true });
    this.#unlisten = gossip?.on("failed", ({ id }) => this.#removeFromGossip(id));
  }

  /** Returns the members as the leader sees them. If no leader responds, returns this node's view. */
  async list(timeoutMs: number): Promise<readonly MemberView[]> {
    try {
      return await this.#ask({ list: true }, Math.min(timeoutMs, listMsMax));
    } catch (error) {
      if (error instanceof StoreUnavailableError) return this.#view();
      throw error;
    }
  }

  /** Resolves with the members once the change is committed. Throws `MembersError` and `StoreUnavailableError`. */
  change(change: MembersChange): Promise<readonly MemberView[]> {
    return this.#ask({ change }, change.timeoutMs);
  }

  async #ask(request: Request, timeoutMs: number): Promise<readonly MemberView[]> {
    const { leader } = this.#log.status();
    if (leader === null)
      throw new StoreUnavailableError("This node knows of no leader at the moment.", false);
    const deadline = this.#host.clock.now() + timeoutMs;
    const replaced = new AbortController();
    const unlisten = this.#log.on("role", (event) => {
      if (event.leader !== null && event.leader !== leader) replaced.abort();
    });
    const answer = await this.#calls
      .call(leader, method, request, { timeoutMs: timeoutMs + graceMs, retryMs, signal: replaced.signal })
      .finally(unlisten)
      .catch((error: Error) => {
        if (replaced.signal.aborted) return undefined;
        if (!(error instanceof CallTimeoutError || error instanceof UnreachableError)) throw error;
        throw new StoreUnavailableError(
          `The leader, ${leader}, did not answer in time.`,
          error instanceof CallTimeoutError,
          { cause: error },
        );
      });
    if (answer === undefined) return this.#askAgain(request, deadline - this.#host.clock.now());
    if ("members" in answer) return answer.members;
    const { code, message, again, mayHaveHappened } = answer.refusal;
    throw again ? new StoreUnavailableError(message, mayHaveHappened) : new MembersError(code, message);
  }

  /** Asks the new leader, because the former one may never answer. */
  async #askAgain(request: Request, leftMs: number): Promise<readonly MemberView[]> {
    const timeoutMs = Math.max(1, Math.ceil(leftMs));
    if ("list" in request) return this.#ask(request, timeoutMs);
    try {
      return await this.#ask({ change: { ...request.change, timeoutMs, isRepeat: true } }, timeoutMs);
    } catch (error) {
      if (!(error instanceof StoreUnavailableError)) throw error;
      throw new StoreUnavailableError(error.message, true, { cause: error });
    }
  }

  async #answer(request: Request): Promise<Answer> {
    try {
      if ("change" in request) await this.#carryOut(request.change);
      const leaving = "change" in request ? request.change.leaving : undefined;
      if (leaving !== undefined && this.#gossip?.member(leaving)) {
        this.#removed.add(leaving);
        this.#removeFromGossip(leaving);
      }
      return { members: this.#view() };
    } catch (error) {
      return { refusal: refusalOf(error) };
    }
  }

  /** Otherwise, gossip would look for a removed node for a day. */
  #removeFromGossip(id: string): void {
    if (this.#gossip?.member(id)?.state !== "failed" || !this.#removed.delete(id)) return;
    const { voters, learners } = this.#log.status();
    if (![...voters, ...learners].includes(id)) this.#gossip.remove?.(id);
  }

  async #carryOut({ joining, leaving, address, force, timeoutMs, isRepeat }: MembersChange): Promise<void> {
    // A new leader refuses changes until it has committed an entry.
    if (isRepeat) await this.#log.barrier({ timeoutMs });
    const { voters, learners } = this.#log.status();
    const all = [...voters, ...learners];
    const make = (change: MemberChange, at?: string): Promise<void> =>
      changeMembers(this.#log, change, { timeoutMs, force, addressOf: () => at });
    if (leaving !== undefined && !all.includes(leaving)) {
      // The request is a retry, and the change has already been made.
      if (joining === undefined ? isRepeat : voters.includes(joining)) return;
      throw new MembersError(
        "UNKNOWN_MEMBER",
        `${leaving} is not a member. The members are ${all.join(", ")}.`,
      );
    }
    if (joining === undefined) return make({ type: "remove", node: leaving! });
    if (leaving === undefined && voters.includes(joining)) return;
    const { cluster, consensus } = this.#settings;
    const known = this.#gossip?.member(joining);
    const theirs = known?.metadata.consensus;
    if (theirs !== undefined && theirs !== consensus)
      throw new MembersError(
        "OTHER_CONSENSUS",
        `${joining} runs on ${theirs}, and this cluster on ${consensus}: start ${joining} with --consensus ${consensus}, on an empty folder`,
      );
    const at = address ?? known?.address;
    if (at === undefined)
      throw new MembersError(
        "UNKNOWN_NODE",
        `The address of ${joining} is not known: say where it listens with its address, or start it first, with coterie node --id ${joining} --cluster ${cluster} --directory data/${joining} --http HOST:PORT --listen tcp://HOST:PORT --join ${this.#host.transport.address}${consensus === "raft" ? "" : ` --consensus ${consensus}`}`,
      );
    if (leaving !== undefined && voters.includes(leaving))
      return make({ type: "replace", leaving, joining }, at);
    await make({ type: "add", node: joining }, at);
    await make({ type: "promote", node: joining });
    if (leaving !== undefined) await make({ type: "remove", node: leaving });
  }

  #view(): MemberView[] {
    const { id: self, leader, voters, learners, witness, lastIndex, role } = this.#log.status();
    const { members, matchIndex } = this.#log.inspect();
    const { configuration } = members;
    const written = new Map(
      [...configuration.voters, ...configuration.learners].map((m) => [m.id, m.address]),
    );
    const roleOf = (id: string): MemberView["role"] => {
      if (id === leader) return "leader";
      if (id === witness) return "witness";
      return voters.includes(id) ? "voter" : "learner";
    };
    return [...voters, ...learners].sort().map((id) => {
      const known = this.#gossip?.member(id);
      return {
        id,
        role: roleOf(id),
        address: id === self ? this.#host.transport.address : (known?.address ?? written.get(id) ?? ""),
        state: known?.state,
        behind: role !== "leader" ? undefined : id === self ? 0 : Math.max(0, lastIndex - matchIndex(id)),
      };
    });
  }

  [Symbol.dispose](): void {
    this.#unlisten?.();
    this.#calls[Symbol.dispose]();
  }
}

/** Reasons after which a retry may succeed. */
const temporary: readonly string[] = ["in-progress", "changed", "leadership-lost"];

/** The leader's reply for an error. Rethrows errors that are bugs in this node. */
function refusalOf(error: unknown): Refusal {
  if (error instanceof MembersError)
    return { code: error.reason, message: error.message, again: false, mayHaveHappened: false };
  if (error instanceof NotLeaderError || error instanceof TimeoutError) {
    const mayHaveHappened = error instanceof TimeoutError && error.mayCommit;
    return { code: error.code, message: error.message, again: true, mayHaveHappened };
  }
  if (!(error instanceof MembersChangeError)) throw error;
  const { reason, detail, message, mayCommit } = error;
  return {
    code: detail === "unreachable" ? "NO_MAJORITY" : "MEMBERS_CHANGE",
    // The package's message names an option. The HTTP API has a query parameter instead.
    message: message.replace("`force: true`", "`force=true`"),
    again: temporary.includes(reason),
    mayHaveHappened: mayCommit,
  };
}
