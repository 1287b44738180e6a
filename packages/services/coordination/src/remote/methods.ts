import { OptionError } from "@coterie/options";
import {
  type Call,
  type Caller,
  catchUp,
  denied,
  fieldsOf,
  type Gateway,
  logMethods,
  logReply,
  type Methods,
  type ServedLog,
  whole,
} from "@coterie/service-kit/internal/gateway";
import type { Answer, Command, Query, Result, Revocation } from "../core/machine.ts";
import { type Coordination, CoordinationNode } from "../node/coordination.ts";
import type { CoordinationLog } from "../options.ts";
import { validCommand, validQuestion } from "../validate-requests.ts";
import type { Poll } from "./client-log.ts";
import { ClientQuota } from "./client-quota.ts";
import { Polls } from "./polls.ts";
import { allowsAll, demandAny, demandForCommand, withinScopes } from "./scopes.ts";

/** What a request counts against the client's rate, in calls. A listing searches all locks or sessions. */
const costs: Readonly<Record<string, number>> = { open: 2_500, locks: 250, sessions: 250 };
/** No session has this number, so the state machine refuses its commands. */
const noSession = 0;

/** The methods with which a gateway serves `remoteCoordination`. Throws `OptionError` if this node is not a member. */
export function coordinationMethods(gateway: Gateway, coordination: Coordination): Methods {
  if (!(coordination instanceof CoordinationNode && "openSession" in coordination.log))
    throw new OptionError("Only a member of the coordination group can serve clients.");
  const log = coordination.log as CoordinationLog & ServedLog<Command, Result, Query, Answer>;
  const polls = new Polls(log, gateway.host.clock);
  const quota = new ClientQuota();
  coordination.observe(polls, gateway.closed);
  coordination.observe(quota, gateway.closed);

  /** The session that each connection has last used. A session never changes its owner. */
  const verified = new WeakMap<Caller, number>();
  const owns = async (caller: Caller, session: number): Promise<boolean> => {
    const news = { type: "news", session, after: Number.MAX_SAFE_INTEGER, told: [], as: caller.id } as const;
    if ((await log.read(news, { consistency: "stale" })) === null) return false;
    verified.set(caller, session);
    return true;
  };

  const command = (sent: unknown, { caller }: Call): Command | Promise<Command> => {
    const order = validCommand(sent, caller.id);
    demandForCommand(caller.access, order);
    caller.charge(costs[order.type] ?? 0);
    quota.demand(order);
    if (!("session" in order) || order.session === null) return order;
    const { session, type } = order as (typeof order & { readonly session: number }) | Revocation;
    // A snapshot may have hidden news from this node, so each renewal looks for them.
    if (type === "keep-alive") polls.wake(session);
    if (verified.get(caller) === session || (type === "revoke" && allowsAll(caller.access, "write")))
      return order;
    return owns(caller, session).then((isOwn) => {
      if (!isOwn && type === "revoke") throw denied("coordination", "write", "");
      // The client gets the same answer as for a session that has ended.
      return isOwn ? order : { ...order, session: noSession };
    });
  };

  const query = (sent: unknown, { caller }: Call): Query => {
    const question = validQuestion(sent);
    caller.charge(costs[question.type] ?? 0);
    return withinScopes(caller.access, caller.id, question) as Query;
  };

  return {
    ...logMethods(gateway, log, {
      demandWriter: ({ access }) => demandAny(access, "write"),
      command,
      query,
      // A writer may wait for the renewal that confirms a cache.
      isRenewal: (order) => order.type === "keep-alive" && order.seen === undefined,
    }),
    poll: {
      isPoll: true,
      async run(argument, call) {
        const poll = fieldsOf<Poll>("The poll", argument, {
          query: (_, sent) => query(sent, call),
          seen: whole,
        });
        await catchUp(log, poll.seen, call);
        return logReply(log, await polls.answer(poll.query, call.signal));
      },
    },
  };
}
