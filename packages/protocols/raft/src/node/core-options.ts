// Derives the options of a member's core from the user's options, the host and the folder.
import type { Opened } from "@coterie/log-engine";
import { drawGroupId, linksOf } from "@coterie/log-engine/internal";
import type { openJournal } from "@coterie/storage";
import type { ConsensusProtocol, MessageBody } from "../consensus-protocol.ts";
import { defaultLeaderOptions } from "../core/leader-options.ts";
import { storedVoteIn } from "../core/replication-state.ts";
import { type ConsensusOptions, given } from "./consensus-options.ts";
import type { MemberPlacement } from "./leader-placement.ts";
import { hasPeers, refusalsOf } from "./membership/earlier-groups.ts";
import { LaterMembers } from "./membership/later-members.ts";

/** A journal that several groups share, and the function that deletes a member's records from the journal. */
export interface SharedParts {
  readonly open: typeof openJournal;
  readonly destroy: () => Promise<void>;
  readonly placement?: MemberPlacement;
  readonly isOfCluster?: boolean;
  /** How long a single founder listens for an earlier group of its own. Default: not at all. */
  readonly listensMs?: (isFounder: boolean) => number;
  readonly laterMembers?: LaterMembers;
}

type CoreOptions = Parameters<ConsensusProtocol<MessageBody>["createCore"]>[0];
type OpenedFolder = Pick<
  Opened<never, never, never, never, never>,
  "host" | "epoch" | "protocol" | "durable" | "isWitness"
>;

/** Whether this member is about to begin a group alone. */
export function isSoleFounder({ host, durable }: OpenedFolder): boolean {
  const { log, configuration } = durable.recovered;
  const { voters } = configuration;
  return log.lastIndex === 0 && voters.length === 1 && voters[0]!.id === host.id;
}

/** Whether this member's folder is a copy that the other members have not confirmed. */
function isRestored({ host: { restoredAt = 0 }, durable: { recovered } }: OpenedFolder): boolean {
  if (restoredAt === 0 || recovered.state === null) return false;
  return restoredAt > (storedVoteIn(recovered).born?.copies.confirmed ?? 0);
}

export function coreOptionsOf<Command, Result, Query, Answer>(
  opened: OpenedFolder,
  options: ConsensusOptions<Command, Result, Query, Answer>,
  successors: ReturnType<MemberPlacement["hintsFor"]>,
  shared: SharedParts | undefined,
): CoreOptions & { readonly [Name in "founding" | "links"]: NonNullable<CoreOptions[Name]> } {
  const { host, epoch, durable, isWitness } = opened;
  const { id, restoredAt } = host;
  const { group, needsAllFounders, electionTimeoutMs = defaultLeaderOptions.electionTimeoutMs } = options;
  const laterMembers = shared?.laterMembers ?? new LaterMembers(host, electionTimeoutMs);
  return {
    ...defaultLeaderOptions,
    ...given(options),
    scalesCatchUp: options.catchUpBytesMax === undefined,
    leasesOnDemand: host.transport.onUnreachable !== undefined,
    links: linksOf(host.transport),
    successors,
    termStep: opened.protocol.termStep,
    founding: {
      firstEntry: durable.firstState?.entryData(drawGroupId(host, group)),
      isListed: options.voters.includes(id),
      listens: shared ? shared.listensMs !== undefined : hasPeers(host),
      listensMs: shared?.listensMs?.(isSoleFounder(opened)),
      isRefusedBy: refusalsOf(host),
      hasObstacle: () => host.foundingObstacle?.() !== undefined,
    },
    afterRestore: isRestored(opened) ? laterMembers.opens(group) : undefined,
    ...{ id, epoch, isWitness, marksFolder: true, restoredAt, needsAllFounders },
  };
}
