// The state machine of a service. It stores idempotency keys, prepared transactions and events next to the user's state, so that
// snapshots and moves cover them.
import { OptionError, refuseAsync } from "@coterie/options";
import { atOnce } from "../callbacks.ts";
import { isThenable } from "../results.ts";
import { copy, type Parts, type Wrapping, wrappingMachine } from "../simple/simple.ts";
import type { LogPosition, StateMachine } from "../state-machine.ts";
import { serviceCommands, serviceOutcomes } from "./codecs.ts";
import { addEvent, emptyFeed, eventsAfter, type Feed, lastPosition } from "./feed.ts";
import { expireKeys, type Keys, outcomeOfKey, storeKey } from "./keys.ts";
import { serviceMark } from "./mark.ts";
import type { Key, ServiceCommand, ServiceLimits, ServiceOutcome, ServiceQuery } from "./messages.ts";

export type ServiceMachine = StateMachine<ServiceCommand, ServiceOutcome, ServiceQuery, unknown>;
type Definition = Parts<object, unknown, unknown, unknown, unknown, unknown>;
type Prepare = Extract<ServiceCommand, { op: "prepare" }>;

/** Field names are part of the stored format. */
interface State {
  readonly [serviceMark]: 1;
  readonly state: object;
  readonly keys: Keys;
  readonly prepared: Map<string, Pick<Prepare, "commands" | "key" | "participants">>;
  readonly feed: Feed;
}

/**
 * A release may change refusals, results and the content of events, so digests only count the keys and events. Their numbers must
 * stay, because a consumer's position counts events.
 */
const wrapping: Wrapping<State, ServiceQuery> = {
  userField: "state",
  hashed: ({ state, keys, prepared, feed }) => ({
    state,
    "the number of idempotency keys": keys.stored.size,
    "the number of events": lastPosition(feed),
    "the prepared transactions": prepared,
  }),
  reachesUser: ({ op }) => op === "read",
};

/** `machine` must be a result of `stateMachine`. `onEvent` is called for each new event. Throws `OptionError`. */
export function serviceMachine(machine: object, onEvent: () => void = () => {}): ServiceMachine {
  const user = definitionOf(machine);
  const { initial, version = 0, versionOf, urgencyOf, digest } = user;
  const parts: Parts<State, ServiceCommand, ServiceOutcome, ServiceQuery, unknown> = {
    initial: () => ({
      [serviceMark]: 1,
      state: typeof initial === "function" ? initial() : initial,
      keys: { stored: new Map(), sweepAt: 0 },
      prepared: new Map(),
      feed: emptyFeed(),
    }),
    commands: serviceCommands,
    results: serviceOutcomes,
    apply: (state, command, at) => new Step(user, state, at, command.limits!, onEvent).run(command),
    query: (state, query) => answer(user, state, query),
    version,
    ...(versionOf && {
      versionOf: (command) =>
        commandsIn(command).reduce<number>((most, one) => Math.max(most, versionOf(one) || 0), 0),
    }),
    // The end of a transaction frees what other commands wait for.
    urgencyOf: (command) =>
      command.op === "apply"
        ? urgencyOf?.(command.command)
        : command.op === "prepare"
          ? undefined
          : "in-order",
    ...(digest && {
      digest: ({ state, keys, prepared, feed }) =>
        `${atOnce("digest", digest(state))} ${keys.stored.size} ${prepared.size} ${lastPosition(feed)}`,
    }),
  };
  return wrappingMachine(parts, wrapping);
}

function definitionOf(machine: object): Definition {
  const { definition } = Object(machine) as { readonly definition?: Definition };
  if (typeof definition?.apply !== "function")
    throw new OptionError("A service needs the result of stateMachine(), and keeps its state in memory.");
  if (definition.commands || definition.results)
    throw new OptionError("A service encodes commands and results with values(). Leave out these options.");
  refuseAsync("A service's apply", definition.apply, OptionError);
  refuseAsync("A service's check", definition.check, OptionError);
  return definition;
}

/** The user's commands in an entry. */
export function commandsIn(command: ServiceCommand): readonly unknown[] {
  return command.op === "apply" ? [command.command] : command.op === "prepare" ? command.commands : [];
}

/** Applies one log entry. */
class Step {
  readonly #user: Definition;
  readonly #state: State;
  readonly #at: LogPosition;
  readonly #limits: ServiceLimits;
  readonly #onEvent: () => void;

  constructor(user: Definition, state: State, at: LogPosition, limits: ServiceLimits, onEvent: () => void) {
    this.#user = user;
    this.#state = state;
    this.#at = at;
    this.#limits = limits;
    this.#onEvent = onEvent;
  }

  run(command: ServiceCommand): ServiceOutcome {
    const { keys, prepared } = this.#state;
    expireKeys(keys, this.#at.time, this.#limits);
    if (command.op === "tick") return { is: "applied" };
    if (command.op !== "apply" && command.op !== "prepare")
      return this.#end(command.id, command.op === "commit");
    // A second prepare would replace the commands of the first.
    if (command.op === "prepare" && prepared.has(command.id))
      return { is: "refused", reason: "The transaction has reached this shard through two nodes." };
    const { key } = command;
    const held = (): Key[] => [...prepared.values()].flatMap((one) => (one.key ? [one.key] : []));
    const known = key && outcomeOfKey(keys, held(), key, this.#limits);
    if (known) return known;
    const others = prepared.size === 0 ? [] : [...prepared.values()].flatMap(({ commands }) => commands);
    const reason = this.#check(commandsIn(command), others);
    if (reason !== undefined && prepared.size > 0 && this.#check(commandsIn(command), []) === undefined)
      return { is: "blocked", reason };
    // A refusal is stored too, or a slower attempt with this key could still take effect.
    if (reason !== undefined) return this.#store(key, { is: "refused", reason });
    if (command.op === "apply") return this.#store(key, outcomeOf(this.#apply(command.command)));
    const { id, commands, participants } = command;
    prepared.set(id, { commands, participants, ...(key && { key }) });
    return { is: "prepared" };
  }

  /** Returns the reason for a refusal. To each command of a transaction, the earlier ones count as prepared too. */
  #check(commands: readonly unknown[], prepared: unknown[]): string | undefined {
    const { check } = this.#user;
    if (check === undefined) return undefined;
    for (const command of commands) {
      const reason: unknown = atOnce("check", check(this.#state.state, command, prepared, this.#at));
      if (reason !== undefined && reason !== null) return String(reason);
      prepared.push(command);
    }
    return undefined;
  }

  #apply(command: unknown): unknown {
    const emit = (event: unknown): void => {
      addEvent(this.#state.feed, copy(event), this.#at, this.#limits[2]);
      this.#onEvent();
    };
    return atOnce("apply", this.#user.apply(this.#state.state, command, this.#at, emit));
  }

  /** An unknown transaction has ended already. */
  #end(id: string, commits: boolean): ServiceOutcome {
    const found = this.#state.prepared.get(id);
    this.#state.prepared.delete(id);
    if (found === undefined || !commits) return { is: "applied" };
    for (const command of found.commands) this.#apply(command);
    return this.#store(found.key, { is: "applied" });
  }

  #store(key: Key | undefined, outcome: ServiceOutcome): ServiceOutcome {
    if (key) storeKey(this.#state.keys, key, outcome, this.#at.time);
    return outcome;
  }
}

/** Copies the result, because it may be a part of the state, which later commands change. */
function outcomeOf(result: unknown): ServiceOutcome {
  try {
    return { is: "applied", result: copy(result) };
  } catch (error) {
    return { is: "not-kept", reason: (error as Error).message };
  }
}

function answer(user: Definition, { state, prepared, feed }: State, query: ServiceQuery): unknown {
  switch (query.op) {
    case "read": {
      if (user.query === undefined)
        throw new TypeError("This state machine cannot be queried: pass query to stateMachine.");
      const [found, position] = [user.query(state, query.query), lastPosition(feed)];
      return isThenable(found)
        ? found.then((value) => ({ answer: value, position }))
        : { answer: found, position };
    }
    case "events":
      return eventsAfter(feed, query.after);
    case "prepared":
      return Array.from(prepared, ([transaction, { participants }]) => ({ transaction, participants }));
    case "holds":
      return prepared.has(query.id) || [...prepared.values()].some(({ key }) => key && key[0] === query.key);
  }
}
