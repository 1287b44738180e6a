import { sleep, TimeoutError, within } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { TransactionId } from "../core/transaction-id.ts";
import type { Edge } from "../core/wait-for-graph.ts";
import { pauseMs } from "./database-server.ts";
import type { ParticipantHost } from "./participant.ts";
import {
  alert,
  type Position,
  resourceOf,
  type Spans,
  votesOf,
  type Waits,
  type WaitsRequest,
} from "./waits.ts";

/** A transaction's request for a connection, and then its use of that connection. */
export interface Claim {
  readonly id: TransactionId;
  readonly participant: object;
  readonly spans: Spans;
  readonly admitted: Promise<void> | undefined;
  /** The pending request to the pool. */
  request?: Promise<unknown> | undefined;
  reject?: (error: Error) => void;
  connection?: object;
  /** Identifies the session on the server, once the transaction has begun there. */
  session?: string;
  isBusy?: () => boolean;
  /** The prepared transactions for which a plain read is waiting. */
  awaited?: readonly TransactionId[] | undefined;
}

/** The pool of a driver. A wrapped pool may hide its size and its queue. */
export interface DriverPool<Connection> {
  readonly size: unknown;
  queued(): unknown;
  connect(): Promise<Connection>;
  readonly openView: OpenView;
}

/** One look at a server. A post is a list of edges as numbers. */
export interface Sight {
  readonly positions: ReadonlyMap<Claim, Position | undefined>;
  readonly groups?: readonly Edge[];
  readonly posts: readonly (readonly number[])[];
}

/** A connection outside the pool, because the pool may be exhausted and the transactions' sessions belong to the user. */
export interface View {
  /** Replaces this connection's post, and reads the waits and the other posts. */
  look(claims: readonly Claim[], post: readonly number[]): Promise<Sight>;
  close(): void;
}

/** Connects with the settings of one of the pool's connections. */
export type OpenView = (connection: object) => View;

/** The view and each post last this long after their last use. */
const idleMs = 1_000;
const lookMs = 5_000;
const postedMax = 128;
/** The codes of PostgreSQL and MySQL for a limit on connections. */
const limitCodes = ["53300", "ER_CON_COUNT_ERROR", "ER_TOO_MANY_USER_CONNECTIONS", "ER_USER_LIMIT_REACHED"];
const isLimit = (error: unknown): boolean => limitCodes.includes((error as { code: string })?.code);
/** After such an error, the view leaves the server's connections to the pools for this time. */
const limitedMs = 30_000;

/** Reports what the transactions of one pool hold and wait for. */
export class PoolObserver {
  /** Set if a coordinator that uses the pool has just broken a deadlock. */
  sawDeadlock = false;
  readonly #claims: ReadonlySet<Claim>;
  readonly #size: number;
  readonly #pool: DriverPool<unknown>;
  readonly #posts: Map<NodeId, { readonly at: number; readonly edges: readonly Edge[] }> = new Map();
  #view: View | undefined;
  #sight: Promise<Sight | undefined> | undefined;
  #cancel: (() => void) | undefined;
  #retryAt: number | undefined;
  /** The participant that has last used the view. */
  #user: { readonly host: ParticipantHost; readonly name: string } | undefined;
  #makingRoom: Promise<void> | undefined;

  constructor(claims: ReadonlySet<Claim>, size: number, pool: DriverPool<unknown>) {
    this.#claims = claims;
    this.#size = size;
    this.#pool = pool;
  }

  async report(host: ParticipantHost, participant: { name: string }, request: WaitsRequest): Promise<Waits> {
    const { name } = participant;
    const now = host.clock.now();
    this.sawDeadlock ||= request.posted.some(([held]) => held === alert[0]);
    this.#posts.set(request.from, { at: now, edges: request.posted });
    for (const [node, { at }] of this.#posts) if (at + idleMs < now) this.#posts.delete(node);
    this.#sight ??= this.#look(host, name).finally(() => (this.#sight = undefined));
    const sight = await this.#sight;
    const holders = [...this.#claims].filter(({ connection }) => connection);
    const isFull = holders.length >= this.#size;
    const isExhausted = holders.length < this.#claims.size && (isFull || this.#pool.queued() !== 0);
    // Other holders make another resource, so that an outdated post cannot close a cycle.
    const pool = resourceOf(host.id, name, ...holders.map(({ id }) => id)) + 1;
    const site = [resourceOf(host.id, name)];
    const positionOf = (claim: Claim): Position => {
      if (!claim.connection)
        return { holds: [], awaits: isExhausted ? [pool] : [], evidence: isFull ? "blocker" : "wait" };
      const seen = sight?.positions.get(claim) ?? {
        holds: site,
        awaits: !sight && claim.isBusy?.() ? site : [],
        evidence: "wait",
      };
      const locks: Position = claim.awaited
        ? { holds: seen.holds, awaits: claim.awaited.map(votesOf), evidence: "blocker" }
        : seen;
      return isExhausted ? { ...locks, holds: [...locks.holds, resourceOf(claim.id)] } : locks;
    };
    const groups = (isExhausted ? holders : []).flatMap((claim) => {
      const { awaits } = positionOf(claim);
      return (awaits.length > 0 ? awaits : [resourceOf(claim.id)]).map((awaited): Edge => [pool, awaited, 0]);
    });
    groups.push(...(sight?.groups ?? []));
    // The server takes a session that waits for prepared transactions for idle.
    for (const claim of holders)
      for (const id of claim.awaited ?? [])
        for (const held of sight?.positions.get(claim)?.holds.slice(-1) ?? [])
          groups.push([held, votesOf(id), 0]);
    const posted = [...this.#posts].flatMap(([node, { edges }]) => (node === request.from ? [] : edges));
    for (const post of sight?.posts ?? [])
      for (let i = 0; i + 2 < post.length; i += 3) posted.push([post[i]!, post[i + 1]!, post[i + 2]!]);
    const ids = new Set(request.ids);
    const asked = [...this.#claims].filter((claim) => claim.participant === participant && ids.has(claim.id));
    return { positions: asked.map((claim) => ({ id: claim.id, ...positionOf(claim) })), groups, posted };
  }

  async #look(host: ParticipantHost, name: string): Promise<Sight | undefined> {
    const { clock } = host;
    this.#user = { host, name };
    if (this.#retryAt !== undefined && clock.now() < this.#retryAt) return undefined;
    const begun = [...this.#claims].filter(({ session }) => session);
    if (this.#view === undefined && begun.length === 0) return { positions: new Map(), posts: [] };
    const edges = [...this.#posts.values()].flatMap((post) => post.edges).slice(0, postedMax);
    // The numbers may come from another node, and become part of a statement.
    const post = edges.flat().map((number) => number >>> 0);
    this.#cancel?.();
    try {
      this.#view ??= this.#pool.openView(begun[0]!.connection!);
      const late = (): Error => new TimeoutError("The server does not respond.");
      const sight = await within(clock, this.#view.look(begun, post), { timeoutMs: lookMs }, late);
      this.#cancel = clock.wake(clock.now() + idleMs, () => this.close());
      return sight;
    } catch (error) {
      this.#fail(error);
      return undefined;
    }
  }

  #fail(error: unknown): void {
    const { host, name } = this.#user!;
    if (this.#retryAt === undefined)
      host.warn(
        `${name} cannot ask its server for lock waits (${error}). It may miss a deadlock, or take a slow statement for one. Allow two connections more than the pool's size, and let the pool return the driver's own connections.`,
      );
    this.#retryAt = host.clock.now() + (isLimit(error) ? limitedMs : idleMs);
    this.close();
  }

  /** Closes the view if the server has no connection left for the pool. Otherwise, rejects with the pool's error. */
  async makeRoom(error: unknown): Promise<void> {
    if (!isLimit(error) || !(this.#view || this.#makingRoom)) throw error;
    this.#fail(error);
    // The server needs a moment to end the sessions.
    this.#makingRoom ??= Promise.resolve(this.#sight).then(() => sleep(this.#user!.host.clock, pauseMs));
    await this.#makingRoom;
    this.#makingRoom = undefined;
  }

  /** A later report opens the view again. */
  close(): void {
    if (this.#sight !== undefined) return void this.#sight.then(() => this.close());
    this.#cancel?.();
    this.#view?.close();
    this.#view = undefined;
  }
}
