import { bootstrap, Configuration, type Opened, openLog } from "@coterie/log-engine";
import { groupsFolder } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import { refuseUnknown } from "@coterie/options";
import { type ConsensusProtocol, creatorOf, type MessageBody } from "../consensus-protocol.ts";
import { idsIn } from "../core/fingerprint.ts";
import type { LeaderOptions } from "../core/leader-options.ts";
import { ConsensusChecks, type ConsensusOptions, consensusOptionNames } from "./consensus-options.ts";
import type { Entered, SharedParts } from "./core-options.ts";
import { ConsensusNode } from "./member.ts";

/**
 * Starts this host's member of a group: reads its folder, restores the state machine and joins the group. Resolves before there
 * is a leader. Throws the protocol's `OptionError` and `GroupStateError`, and the disk's errors.
 */
export async function openConsensus<Body extends MessageBody, Command, Result, Query, Answer>(
  host: Host,
  protocol: ConsensusProtocol<Body>,
  options: ConsensusOptions<Command, Result, Query, Answer> & Partial<LeaderOptions>,
  shared?: SharedParts,
): Promise<ConsensusNode<Body, Command, Result, Query, Answer>> {
  // For groups that share a host, the option names were already checked.
  if (shared === undefined)
    refuseUnknown(creatorOf(protocol), options, consensusOptionNames, protocol.errors.OptionError);
  const checks = new ConsensusChecks(protocol.errors);
  checks.host(creatorOf(protocol), host);
  checks.firstMembers(host.id, options);
  checks.leaderPlacement(options.leaderPlacement);
  const { name, errors, termStep = 1, messages } = protocol;
  // A service passes on its own callers' options. Outside a cluster, it differs from `stateMachine()` only by lacking `fresh`.
  const checksCallOptions = !shared?.isOfCluster && "fresh" in Object(options.stateMachine);
  return openLog(
    host,
    {
      protocol: { name, errors, termStep, trustsMembers: true },
      options,
      messages,
      lend: true,
      bootstrap: bootstrap(host.id, options),
      openJournal: shared?.open,
    },
    async (opened) => {
      const entered = await enter(opened, `${shared ? groupsFolder(protocol) : name}/${options.group}`);
      try {
        return new ConsensusNode(protocol, opened, options, { shared, checksCallOptions, entered });
      } catch (error) {
        entered.registration?.[Symbol.dispose]();
        throw error;
      }
    },
  );
}

/** The host must know the group's name before the member votes. */
async function enter(
  { host, durable }: Pick<Opened<never, never, never, never, never>, "host" | "durable">,
  name: string,
): Promise<Entered> {
  const { configuration, configurations, log } = durable.recovered;
  const known = [durable.first ?? configuration, configuration];
  for (const { data } of configurations) known.push(Configuration.decode(data));
  const voters = configuration.voters.map(({ id }) => id);
  const hasHistory = (): boolean => log.lastIndex > 0;
  // A member that has only waited knows nothing, and must not hold up a founding after it has closed.
  const ids = hasHistory() ? [...new Set(known.flatMap(idsIn))] : [];
  return { name, registration: await host.register?.enter(name, { ids, voters, hasHistory }) };
}
