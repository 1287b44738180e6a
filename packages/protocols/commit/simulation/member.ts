import type { Host, NodeId } from "@coterie/host";
import type { Suite } from "@coterie/simulation";
import { getOrCreate } from "../src/core/maps.ts";
import type { Site, TransactionId } from "../src/core/transaction-id.ts";
import {
  type Coordinator,
  type CoordinatorOptions,
  createCoordinator,
  type KeyValueSession,
  type KeyValues,
  keyValueSession,
  type Outcome,
  openKeyValues,
  type Participant,
  type Target,
  type TransactionOptions,
} from "../src/index.ts";
import { type Copies, repeatEarlierWork } from "./late-work.ts";
import { ParticipantFaults } from "./participant-faults.ts";

/** A step of a participant in a transaction, or the outcome that its caller has got. */
export interface Act {
  readonly transaction: TransactionId;
  /** `abandoned`: aborted without having been prepared. `confirmed`: committed by a process that knows of no vote. */
  readonly what:
    | "prepared"
    | "read only"
    | "committed"
    | "confirmed"
    | "committed alone"
    | "aborted"
    | "abandoned"
    | "told committed"
    | "told aborted";
  /** The store's node, the name of a shared store, or `caller`. */
  readonly site: string;
}

/** The parts of a node that simulated clients use. */
export interface Client {
  readonly coordinator: Coordinator;
  /** Returns the store of a key. `via`: the node through which to use a shared store. */
  readonly storeOf: (key: string, via?: NodeId) => Target<KeyValueSession>;
  /** For the invariants: the steps of all stores after `joinWorld`, or else of this store since the last start. */
  readonly acts: Act[];
  readonly answer?: TransactionOptions["answer"];
}

/** One simulated node: a coordinator and a store on its disk. */
export interface Member extends Client {
  readonly store: KeyValues;
}

/** Short, so that messages are sent again within a simulated world. */
const resendIntervalMs = 100;

export const storeName = "store";

export interface MemberOptions
  extends Pick<CoordinatorOptions, "termination" | "acceptors" | "voters" | "log" | "resendIntervalMs"> {
  /** The store always votes no. */
  readonly refuses?: boolean;
  /** Time that the store takes to prepare. */
  readonly slowMs?: number;
  /** Time after each start in which `recover` omits all transactions. */
  readonly lagMs?: number;
  /** The result of `joinWorld`. */
  readonly acts?: Act[];
  /** Makes the store fail as a database does. */
  readonly faults?: ParticipantFaults;
}

/** By the list of nodes, which all processes of a world share. */
const worlds: WeakMap<readonly NodeId[], { acts: Act[]; copies: Map<NodeId, Copies> }> = new WeakMap();

/** Gives a process the late operations of its predecessors. Returns the world's list of steps, which survives crashes. */
export function joinWorld(host: Host, nodes: readonly NodeId[]): Act[] {
  if (!worlds.has(nodes)) worlds.set(nodes, { acts: [], copies: new Map() });
  const { acts, copies } = worlds.get(nodes)!;
  repeatEarlierWork(
    host,
    getOrCreate(copies, host.id, () => []),
  );
  return acts;
}

/** Starts the members of a suite that has the setting `lagMs` and the `faultSettings`. */
export function membersWith(optionsOf: (nodes: readonly NodeId[]) => MemberOptions): Suite<Member>["node"] {
  return async (host, nodes, settings) => ({
    answer: settings.answer as Client["answer"],
    ...(await startMember(host, {
      ...optionsOf(nodes),
      lagMs: Number(settings.lagMs ?? 0),
      acts: joinWorld(host, nodes),
      faults: new ParticipantFaults(host, nodes, settings),
    })),
  });
}

export async function startMember(host: Host, options: MemberOptions = {}): Promise<Member> {
  const { refuses = false, slowMs = 0, lagMs = 0, acts = [], faults, ...rest } = options;
  const store = await openKeyValues(host, { name: storeName });
  const participant = recorded(host, store, acts, { refuses, slowMs, lagMs });
  const coordinator = await createCoordinator(host, {
    participants: [faults?.wrap(participant) ?? participant],
    resendIntervalMs,
    ...rest,
  });
  // `n2/b` is stored on the second node.
  return { coordinator, store, acts, storeOf: (key) => storeAt(key.split("/")[0]!) };
}

/** The address of a node's store. */
export function storeAt(node: NodeId): Target<KeyValueSession> {
  return { node, name: storeName, session: keyValueSession };
}

async function pause({ clock }: Host, ms: number): Promise<void> {
  if (ms > 0) await new Promise<void>((resolve) => void clock.wake(clock.now() + ms, resolve));
}

/** Records what a caller was told, so that the invariants compare it with the participants' steps. */
export function recordOutcome(acts: Act[], { status, transaction }: Outcome<unknown>): void {
  if (status !== "in-doubt") acts.push({ transaction, what: `told ${status}`, site: "caller" });
}

/** Wraps a participant and records its steps. */
export function recorded(
  host: Host,
  inner: Participant<KeyValueSession>,
  acts: Act[],
  { refuses = false, slowMs = 0, lagMs = 0 }: MemberOptions = {},
): Participant<KeyValueSession> {
  const listsAt = host.clock.now() + lagMs;
  const prepared = new Set<TransactionId>();
  const note = (transaction: TransactionId, what: Act["what"]): void => {
    if (what === "prepared") prepared.add(transaction);
    acts.push({ transaction, what, site: inner.shared ? inner.name : host.id });
  };
  return {
    ...("locksReads" in inner && { locksReads: inner.locksReads }),
    name: inner.name,
    session: inner.session,
    shared: inner.shared,
    recoversAgain: lagMs > 0,
    async recover(own) {
      const found = await inner.recover(own);
      // Prepared before the node crashed, though it may not have voted.
      for (const { transaction } of found) if (!prepared.has(transaction)) note(transaction, "prepared");
      return host.clock.now() < listsAt ? [] : found;
    },
    perform: (transaction, operation) => inner.perform(transaction, operation),
    validateReads: (transaction) => inner.validateReads!(transaction),
    async prepare(transaction: TransactionId, participants: readonly Site[]) {
      await pause(host, slowMs);
      if (refuses) throw new Error("The disk is full.");
      const vote = await inner.prepare(transaction, participants);
      note(transaction, vote === "yes" ? "prepared" : "read only");
      return vote;
    },
    async commit(transaction) {
      const isConfirming = (lagMs > 0 || inner.shared) && !prepared.has(transaction);
      note(transaction, isConfirming ? "confirmed" : "committed");
      await inner.commit(transaction);
    },
    async abort(transaction) {
      note(transaction, prepared.has(transaction) ? "aborted" : "abandoned");
      await inner.abort(transaction);
    },
    ...(inner.commitAlone && {
      async commitAlone(transaction: TransactionId) {
        await inner.commitAlone!(transaction);
        note(transaction, "committed alone");
      },
    }),
  };
}
