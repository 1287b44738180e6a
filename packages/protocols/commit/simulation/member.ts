import type { Host, NodeId } from "@coterie/host";
import type { Site, TransactionId } from "../src/core/transaction-id.ts";
import {
  type Coordinator,
  type CoordinatorOptions,
  createCoordinator,
  type KeyValueSession,
  type KeyValues,
  keyValueSession,
  openKeyValues,
  type Participant,
  type Target,
} from "../src/index.ts";

/** A step of a participant in a transaction. */
export interface Act {
  readonly transaction: TransactionId;
  /** `abandoned`: aborted without having been prepared. */
  readonly what: "prepared" | "read only" | "committed" | "committed alone" | "aborted" | "abandoned";
}

/** The parts of a node that simulated clients use. */
export interface Client {
  readonly coordinator: Coordinator;
  /** Returns the store of a key. */
  readonly storeOf: (key: string) => Target<KeyValueSession>;
}

/** One simulated node: a coordinator and a store on its disk. */
export interface Member extends Client {
  readonly store: KeyValues;
  /** The store's steps since the last start, for the invariants. */
  readonly acts: readonly Act[];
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
}

export async function startMember(host: Host, options: MemberOptions = {}): Promise<Member> {
  const { refuses = false, slowMs = 0, ...rest } = options;
  const store = await openKeyValues(host, { name: storeName });
  const acts: Act[] = [];
  const coordinator = await createCoordinator(host, {
    participants: [recorded(store, acts, { refuses, pause: () => pause(host, slowMs) })],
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

/** Wraps a participant and records its steps. */
function recorded(
  inner: Participant<KeyValueSession>,
  acts: Act[],
  { refuses, pause }: { readonly refuses: boolean; readonly pause: () => Promise<void> },
): Participant<KeyValueSession> {
  return {
    name: inner.name,
    session: inner.session,
    async recover(host) {
      const found = await inner.recover(host);
      // Prepared before the node crashed, though it may not have voted.
      for (const { transaction } of found) acts.push({ transaction, what: "prepared" });
      return found;
    },
    perform: (transaction, operation) => inner.perform(transaction, operation),
    validateReads: (transaction) => inner.validateReads!(transaction),
    async prepare(transaction: TransactionId, participants: readonly Site[]) {
      await pause();
      if (refuses) throw new Error("The disk is full.");
      const vote = await inner.prepare(transaction, participants);
      acts.push({ transaction, what: vote === "yes" ? "prepared" : "read only" });
      return vote;
    },
    async commit(transaction) {
      acts.push({ transaction, what: "committed" });
      await inner.commit(transaction);
    },
    async abort(transaction) {
      const isPrepared = acts.some((act) => act.transaction === transaction && act.what === "prepared");
      acts.push({ transaction, what: isPrepared ? "aborted" : "abandoned" });
      await inner.abort(transaction);
    },
    async commitAlone(transaction) {
      await inner.commitAlone!(transaction);
      acts.push({ transaction, what: "committed alone" });
    },
  };
}
