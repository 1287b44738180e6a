import type { Host } from "@coterie/node-kit";
import { type Chosen, OptionError, type OptionRule } from "@coterie/options";
import { isNodeId, type NodeId } from "@coterie/ports";
import { type TransactionId, takeoverName } from "../../core/transaction-id.ts";
import type { CoordinatorOptions } from "../../options.ts";
import { ignore } from "../database-server.ts";
import type { Participant, PreparedTransaction } from "../participant.ts";

/** A transaction that another node's participant of the same name has prepared in the same database. */
export interface PeerBranch {
  readonly owner: NodeId;
  readonly transaction: TransactionId;
}

/** The branches of other nodes in one database. */
export interface PeerBranches {
  list(): Promise<readonly PeerBranch[]>;
  /** Ends the transaction's branches that `list` returns, and touches nothing else. A standby's list may lack some. */
  finish(transaction: TransactionId, verb: "COMMIT" | "ROLLBACK"): Promise<void>;
}

/** A participant whose database the other nodes use too. */
export interface SharesDatabase {
  readonly deployment: string | undefined;
  /** `voters` may be owners, like the coordinator of each transaction. */
  peerBranches(host: Pick<Host, "id" | "clock">, voters: () => readonly NodeId[]): PeerBranches;
}

export const deploymentRule: OptionRule<string> = {
  default: "",
  is: [(name) => name === "" || isNodeId(name), "be 1 to 64 characters of [A-Za-z0-9._-]"],
};

/** A branch that has been prepared for this long may have lost its node. */
const adoptAfterMs = 1_500;

/**
 * Returns the name that the coordinator's participants give to their deployment, and a shared participant for each that has it.
 * Throws `OptionError`.
 */
export function takeoversOf(
  host: Host,
  { participants, termination }: Chosen<CoordinatorOptions>,
  voters: () => readonly NodeId[],
): { readonly deployment?: string | undefined; readonly takeovers: readonly Participant[] } {
  const sharing = (participants as readonly (Participant & Partial<SharesDatabase>)[]).filter(
    (one): one is Participant & SharesDatabase => one.peerBranches !== undefined && Boolean(one.deployment),
  );
  const [deployment, other] = new Set(sharing.map((one) => one.deployment));
  if (other !== undefined)
    throw new OptionError(
      `The participants name the deployments ${deployment} and ${other}. Give all the same name.`,
    );
  if (deployment !== undefined && termination !== "replicated")
    throw new OptionError(
      `The option deployment of ${sharing[0]!.name} needs termination: "replicated". Set that, or remove deployment.`,
    );
  return {
    deployment,
    takeovers: sharing.map((one) => takeover(one.name, one.peerBranches(host, voters), host)),
  };
}

/** Offers the branches that stay prepared. The core chooses those that the replicated log decides, and asks their coordinator first. */
function takeover(name: string, branches: PeerBranches, { clock }: Host): Participant {
  let firstSeen = new Map<TransactionId, number>();
  let last: Promise<unknown> = Promise.resolve();
  // One at a time, because each may need a connection beside the pool.
  const finish = (id: TransactionId, verb: "COMMIT" | "ROLLBACK"): Promise<void> => {
    const done = last.then(() => branches.finish(id, verb));
    last = done.catch(ignore);
    return done;
  };
  const refuse = (): never => {
    throw new OptionError(`${takeoverName(name)} only finishes the transactions of other nodes.`);
  };
  return {
    name: takeoverName(name),
    shared: true,
    session: refuse,
    perform: refuse,
    prepare: refuse,
    async recover(): Promise<readonly PreparedTransaction[]> {
      const found = await branches.list();
      const now = clock.now();
      firstSeen = new Map(found.map(({ transaction: id }) => [id, firstSeen.get(id) ?? now]));
      return [...firstSeen].flatMap(([transaction, at]) => (now - at >= adoptAfterMs ? { transaction } : []));
    },
    commit: (id) => finish(id, "COMMIT"),
    abort: (id) => finish(id, "ROLLBACK"),
  };
}
