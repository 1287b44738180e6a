import type { LogStatus, OnceOptions, ReadOptions, ReplicatedLog } from "@coterie/log-engine";
import { encodePooled, SessionExpiredError } from "@coterie/state-machine";
import type { LogReply, OpenedSession, Proposal, Reading } from "../client/remote-log.ts";
import type { Call, Caller, Methods } from "./call.ts";
import { type Check, decoded, fieldsOf, listOf, oneOf, optional, text, whole } from "./fields.ts";
import type { Gateway } from "./gateway.ts";

/** What a service allows its clients to do with its log. The functions throw `OptionError` and `AccessDeniedError`. */
export interface LogRules<Command, Query> {
  /** Rebuilds a command from valid fields, and checks the client's access. A command that throws in a state machine stops every node. */
  command(sent: unknown, call: Call): Command | Promise<Command>;
  query(sent: unknown, call: Call): Query | Promise<Query>;
  /** Runs before a session is opened. A new session may displace another client's. */
  demandWriter?(caller: Caller): void;
  /** Whether the command only extends a lease. */
  isRenewal?(command: Command): boolean;
  /** Changes the result of a command for this client. */
  result?(result: unknown, call: Call, sent: unknown): unknown;
}

/** If `read` resolves with a function, that function gives the answer once the client has room for it, or reads again. */
export type ServedLog<Command, Result, Query, Answer> = Pick<
  ReplicatedLog<Command, Result, Query, Answer>,
  "propose" | "read" | "barrier" | "openSession" | "status"
>;

/** A new session may displace the session that was idle longest, so it counts as many calls. */
const sessionCost = 2_500;

export const servedLogLimits: { answerBytesMax: number } = {
  /** The results that one log keeps until their clients confirm them. Beyond this size, the largest sessions end. */
  answerBytesMax: 128 * 1024 * 1024,
};

const any: Check = (_, value) => value;
const signatureList: Check<string[]> = listOf(text(64), 32);
const onceFields = { session: whole, sequence: whole, answered: whole };
const proposalFields = {
  command: any,
  seen: whole,
  once: optional((name, value) => fieldsOf<OnceOptions>(name, value, onceFields)),
  signatures: any,
};
const readingFields = {
  query: any,
  seen: whole,
  consistency: optional(oneOf("linearizable", "lease", "stale")),
  maxStalenessMs: any,
};

/** Waits until this node has applied what the client has seen, so that the client's reads never go back in time. */
export function catchUp(
  log: Pick<ServedLog<never, never, never, never>, "barrier" | "status">,
  seen: number,
  { timeoutMs }: Pick<Call, "timeoutMs">,
): Promise<void> | undefined {
  return log.status().appliedIndex < seen
    ? log.barrier({ timeoutMs: Math.min(timeoutMs, 60_000) })
    : undefined;
}

/** Adds this node's position to the result of a method that `RemoteLog.call` calls. */
export function logReply<Value>(log: { status(): LogStatus }, value: Value): LogReply<Value> {
  const { appliedIndex, leader } = log.status();
  return { value, index: appliedIndex, leader };
}

/** The methods that a `RemoteLog` calls. */
export function logMethods<Command, Result, Query, Answer>(
  gateway: Gateway,
  log: ServedLog<Command, Result, Query, Answer>,
  rules: LogRules<Command, Query>,
): Methods {
  const { group } = log.status();
  const reply = <Value>(value: Value): LogReply<Value> => logReply(log, value);
  const replyToRead = (answer: unknown): unknown => {
    if (typeof answer !== "function") return reply(answer);
    return (): unknown => {
      const value = answer();
      return value instanceof Promise ? value.then(replyToRead) : reply(value);
    };
  };
  // The number of a session is easy to guess. So the gateway that opens it signs it for the client.
  const signaturesOf = (session: number, { id }: Caller): readonly string[] =>
    gateway.sign(`${group}/${session}/${id}`);
  /** The last command of each client that waits for this node to catch up. Later commands must not overtake it. */
  const delayed = new WeakMap<Caller, Promise<unknown>>();
  const verified = new WeakMap<Caller, number>();
  const demandOwn = (session: number, sent: Uint8Array | undefined, caller: Caller): void => {
    if (verified.get(caller) === session) return;
    const signatures = sent ? signatureList("signatures", decoded("signatures", sent).value as never) : [];
    if (!signaturesOf(session, caller).some((one) => signatures.includes(one)))
      throw new SessionExpiredError(session);
    verified.set(caller, session);
  };
  return {
    session: {
      async run(_, { caller, timeoutMs }): Promise<LogReply<OpenedSession>> {
        rules.demandWriter?.(caller);
        caller.charge(sessionCost);
        const { id } = await log.openSession({ timeoutMs });
        return reply({ id, signatures: encodePooled(signaturesOf(id, caller)) });
      },
    },
    propose: {
      run(argument, call): unknown {
        const { caller } = call;
        const { once, signatures, seen, command } = fieldsOf<Proposal>("The call", argument, proposalFields);
        if (once) demandOwn(once.session, signatures, caller);
        const submit = async (valid: Command, sent: unknown): Promise<LogReply<unknown>> => {
          if (rules.isRenewal?.(valid) && call.timeoutMs > 1_000) await gateway.gather();
          const { answerBytesMax } = servedLogLimits;
          const result = await log.propose(valid, {
            timeoutMs: call.timeoutMs,
            once,
            answerBytesMax,
            caller: call,
          });
          return reply(rules.result ? rules.result(result, call, sent) : result);
        };
        const begin = (): Promise<LogReply<unknown>> => {
          const sent = decoded("The command", command).value;
          const checked = rules.command(sent, call);
          return checked instanceof Promise
            ? checked.then((valid) => submit(valid, sent))
            : submit(checked, sent);
        };
        // The rules may look at the state, such as at the owner of a session.
        const catchingUp = catchUp(log, seen, call);
        const earlier = once && delayed.get(caller);
        if (!catchingUp && !earlier) return begin();
        const next = Promise.all([earlier, catchingUp]).then(() => begin);
        const over: Promise<unknown> = Promise.allSettled([earlier, next]).then(
          () => delayed.get(caller) === over && delayed.delete(caller),
        );
        if (once) delayed.set(caller, over);
        return next;
      },
    },
    read: {
      async run(argument, call): Promise<unknown> {
        const { query, seen, ...options } = fieldsOf<Reading>("The call", argument, readingFields);
        await catchUp(log, seen, call);
        const valid = await rules.query(query, call);
        const answer = await log.read(valid, { ...(options as ReadOptions), timeoutMs: call.timeoutMs });
        return replyToRead(answer);
      },
    },
    barrier: {
      run: (_, { timeoutMs }): Promise<LogReply<null>> => log.barrier({ timeoutMs }).then(() => reply(null)),
    },
  };
}
