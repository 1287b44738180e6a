import type { NodeId } from "@coterie/ports";
import type { FollowResponse } from "../../gen/follow.ts";
import { linksOf } from "../../links.ts";
import { type FollowChannels, heartbeatMs, methods } from "../channels.ts";
import { pageBytesMax } from "../feed.ts";
import { changedMembers, type Serving } from "./serving.ts";

/** Serves `follow`, which returns the commands after an index. */
export function serveFeed<Command, Result, Query, Answer>(
  serving: Serving<Command, Result, Query, Answer>,
  calls: FollowChannels["calls"],
): Disposable {
  const { host, feed, log, departure } = serving;
  const { versions } = serving.settings;
  const { clock } = host;
  const links = linksOf(host.transport);

  const follow = async (from: NodeId, after: number): Promise<Omit<FollowResponse, "start">> => {
    const deadline = clock.now() + heartbeatMs;
    do {
      departure.admit(from);
      const news = feed.after(after, links.windowBytes(from, pageBytesMax, clock.now()));
      if (news !== undefined) return { ...news, leader: serving.leader() };
    } while (await serving.advances(deadline));
    return { commands: [], upTo: after, forgotten: false, leader: serving.leader() };
  };

  return calls.serve(methods.follow, async ({ after, membersVersion, machineVersion }, { from }) => {
    serving.demandMember(from);
    serving.demandState();
    const news = await follow(from, after);
    // Followers of a summary without versions do not apply the log's own commands.
    if (feed.machine.version !== undefined)
      versions.admit(from, machineVersion, log.status().requiredVersion ?? 0);
    return {
      ...news,
      members: changedMembers(log, membersVersion),
      history: serving.history(),
      start: serving.gate.start,
    };
  });
}
