import { type Closable, closable, type Host, nextOpening, requireHost } from "@coterie/node-kit";
import type { AllowUndefined } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { diskRoomOf } from "@coterie/storage";
import { CommitCore } from "../core/commit-core.ts";
import { mayBeForgotten } from "../core/recent-commits.ts";
import { decisionMachine } from "../core/replicated/decision-machine.ts";
import { drawRun } from "../core/replicated/registrations.ts";
import { Message } from "../gen/commit.ts";
import { type CoordinatorOptions, chooseCoordinatorOptions } from "../options.ts";
import type { Participant } from "../participants/participant.ts";
import { ReplicatedStore } from "../participants/replicated/replicated-key-values.ts";
import { warnIfRestored } from "../participants/replicated/restored-warning.ts";
import { ShardParticipant } from "../participants/shards/shard-participant.ts";
import { takeoversOf } from "../participants/takeover/takeover.ts";
import type { Coordinator } from "./coordinator.ts";
import { CoordinatorLog } from "./coordinator-log.ts";
import { CoordinatorNode } from "./coordinator-node.ts";
import { DecisionGap } from "./decision-gap.ts";
import { warnOfRemoved } from "./doubt-reports.ts";
import { OtherAcceptors } from "./other-acceptors.ts";
import { Partners } from "./partners.ts";
import { subordinateName } from "./subordinate.ts";

/** Serial numbers reserved for each start of a node, so that no number is reused. */
const serialsPerStart = 2 ** 31;
/** An id also contains a time. So the openings on one host only need to begin far apart, in case that time repeats. */
const serialsPerOpening = 2 ** 20;
/** Number of ended transactions that participants remember, so that late messages have no effect. */
const rememberedMax = 16_384;
/** Group name of the replicated log that stores decisions. */
const decisionGroup = "commit-decisions";
/** Number of quorum decisions that a node remembers, for nodes that were disconnected. */
const membershipsMax = 100_000;

const isReplicated = (one: Participant): boolean =>
  one instanceof ReplicatedStore || one instanceof ShardParticipant;

/** What `createCoordinator` resolves with. */
export type CoordinatorHandle = Coordinator & Closable;

/**
 * Starts this host's coordinator with the decisions on its disk. Resolves once the participants have recovered their prepared
 * transactions. A participant that cannot be reached is recovered later. It does not wait for shared participants: their
 * first operations wait instead.
 *
 * Throws `OptionError`, `ChannelInUseError` if this host already has a coordinator, and disk errors.
 */
export async function createCoordinator(
  host: Host,
  options: AllowUndefined<CoordinatorOptions> = {},
): Promise<CoordinatorHandle> {
  requireHost("createCoordinator", host);
  const given = chooseCoordinatorOptions(options as CoordinatorOptions);
  // After the first start, the option may be empty or outdated. The participants ask only once the log is open.
  const knownVoters = (): NodeId[] => {
    const status = decisionLog?.status();
    return [...given.voters, ...(status?.voters ?? [])];
  };
  const { deployment, takeovers } = takeoversOf(host, given, knownVoters);
  const chosen = { ...given, participants: [...given.participants, ...takeovers] };
  const { participants, termination, acceptors } = chosen;
  // A member that was added later asks only itself, because the log forwards its proposals.
  const voters = termination === "replicated" && chosen.voters.length === 0 ? [host.id] : chosen.voters;
  const isVoter = voters.includes(host.id);
  // Opened before the log, so that a second coordinator fails here and never writes to the first coordinator's journal.
  const channel = host.transport.open("commit", Message);
  const log = await CoordinatorLog.open(host, chosen.keysMax, undefined, { acceptors, isVoter }).catch(
    (error: unknown) => {
      channel[Symbol.dispose]();
      throw error;
    },
  );
  const decisionLog = isVoter
    ? await chosen.log(host, { group: decisionGroup, voters: chosen.voters, stateMachine: decisionMachine() })
    : undefined;
  if (decisionLog) warnIfRestored(host, decisionGroup, decisionLog);
  // If the disk was wiped, the epoch starts again at 1. The random part keeps incarnations distinct even then.
  const incarnation = (host.random.uint32() % 2 ** 31) * 2 ** 21 + host.epoch;
  const opening = nextOpening(host, "commit");
  const skipped = (opening.number * serialsPerOpening) % (serialsPerStart / 2);
  const names = [...participants.map(({ name }) => name), subordinateName];
  warnOfRemoved(host, names, [...log.commits.values()]);
  const partners = new Partners(host);
  const lists = new OtherAcceptors(host, acceptors);
  const { identity } = log;
  const { clock } = host;
  const opened = clock.now();
  const core = new CommitCore(
    {
      node: host.id,
      log: identity.name,
      createdAt: identity.createdAt,
      acceptorsChangedAt: identity.acceptorsChangedAt,
      upgradedAt: identity.upgradedAt,
      openedAt: () => Math.max(0, Math.ceil(clock.wall() - (clock.now() - opened))),
      mayBeForgotten: (id, asker) => mayBeForgotten(log.recent, id, asker),
      hasCommitted: (id) => log.hasCommitted(id),
      firstSerial: host.epoch * serialsPerStart + skipped,
      resendIntervalMs: chosen.resendIntervalMs,
      roundTripMs: () => partners.roundTripMs,
      isDiskFull: () => diskRoomOf(host)?.isFull === true,
      alone: new Set(participants.filter((one) => one.commitAlone !== undefined).map(({ name }) => name)),
      undelivered: [...log.commits.values()],
      incarnation,
      promises: [...log.promises.values()],
      names,
      shared: new Set(participants.filter((one) => one.shared || one.recoversAgain).map(({ name }) => name)),
      sharedData: new Set(participants.filter((one) => one.shared).map(({ name }) => name)),
      replicated: new Set(participants.filter(isReplicated).map(({ name }) => name)),
      rememberedMax,
      termination,
      acceptors,
      voters,
      deployment:
        deployment === undefined
          ? undefined
          : { name: deployment, run: drawRun(opening.random.fork("commit/run"), identity.name) },
      memberships: [...log.memberships.values()],
      horizon: log.horizon,
      membershipsMax,
      heuristics: [...log.heuristics.values()],
      observe: (...step) => node.step(...step),
      delivering: (...progress) => node.earlyAnswers.updateAwaitedCommits(...progress),
    },
    host.clock.now(),
  );
  const node: CoordinatorNode = new CoordinatorNode(host, chosen, {
    core,
    channel: partners.watching(lists.watching(channel)),
    log,
    incarnation,
    decisionLog,
    gap: decisionLog && new DecisionGap(host, decisionLog, log, chosen.voters),
  });
  await node.firstAttempts();
  return closable(node);
}
