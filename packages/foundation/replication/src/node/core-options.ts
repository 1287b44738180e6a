// Derives the options of a member's core from the user's options, the host and the folder.
import type { DestroyOptions, Opened } from "@coterie/log-engine";
import { linksOf } from "@coterie/log-engine/internal";
import type { openJournal } from "@coterie/storage";
import type { ConsensusProtocol, MessageBody } from "../consensus-protocol.ts";
import type { Registration } from "../core/leader-options.ts";
import { defaultLeaderOptions } from "../core/leader-options.ts";
import { type ConsensusOptions, given } from "./consensus-options.ts";
import type { MemberPlacement } from "./leader-placement.ts";

/** A journal that several groups share, and the function that deletes a member's records from the journal. */
export interface SharedParts {
  readonly open: typeof openJournal;
  readonly destroy: (check: () => void, options?: DestroyOptions) => Promise<void>;
  readonly placement?: MemberPlacement;
  readonly isOfCluster?: boolean;
}

/** A group's entry in its host's register. A host may have none. */
export interface Entered {
  readonly name: string;
  readonly registration: Registration | undefined;
}

type CoreOptions = Parameters<ConsensusProtocol<MessageBody>["createCore"]>[0];
type OpenedFolder = Pick<
  Opened<never, never, never, never, never>,
  "host" | "epoch" | "protocol" | "durable" | "isWitness"
>;

export function coreOptionsOf<Command, Result, Query, Answer>(
  opened: OpenedFolder,
  options: ConsensusOptions<Command, Result, Query, Answer>,
  successors: ReturnType<MemberPlacement["hintsFor"]>,
  { name, registration }: Entered,
): CoreOptions & { readonly links: NonNullable<CoreOptions["links"]> } {
  const { host, epoch, durable, isWitness } = opened;
  const { id, restoredAt, isAdopted } = host;
  const { needsAllFounders } = options;
  return {
    ...defaultLeaderOptions,
    ...given(options),
    scalesCatchUp: options.catchUpBytesMax === undefined,
    leasesOnDemand: host.transport.onUnreachable !== undefined,
    links: linksOf(host.transport),
    successors,
    termStep: opened.protocol.termStep,
    founding: {
      name,
      firstEntry: (groupId) => durable.firstState?.entryData(groupId),
      isListed: options.voters.includes(id),
      mark: registration?.mark,
      recorded: registration?.recorded,
      isReplaced: registration?.isReplaced,
      destroyed: registration?.destroyed,
      inherited: registration && (() => registration.inherited),
      awaitedPeers: () => registration?.awaited,
      hasObstacle: () => host.foundingObstacle?.() !== undefined,
    },
    ...{ id, epoch, isWitness, marksFolder: true, restoredAt, isAdopted, needsAllFounders },
  };
}
