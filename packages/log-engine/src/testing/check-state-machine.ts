import { deepStrictEqual } from "node:assert/strict";
import { inspect } from "node:util";
import { isError, type Random, seededRandom } from "@coterie/host";
import type { LogPosition, StateMachine } from "@coterie/state-machine";

/** A small, obvious model of a state machine's behavior. */
export interface Model<Command, Result> {
  /** Applies the command, and returns the result that the state machine must give. May throw an assertion. */
  apply(command: Command, at: LogPosition): Result;
}

/** What `checkStateMachine` needs to know about a state machine. */
export interface StateMachineCheck<Machine, Command, Result> {
  /**
   * Returns a new state machine in its initial state. If the state machine emits events while it applies commands, such as
   * granted locks, it passes them to `emit`. Every copy must emit the same events.
   */
  readonly create: (emit: (event: unknown) => void) => Machine;
  /** Draws the next command. It may read the state machine, so that commands can refer to existing data. */
  readonly draw: (random: Random, machine: Machine, at: LogPosition) => Command;
  /** Creates a model, whose results must be equal to the state machine's results. */
  readonly model?: () => Model<Command, Result>;
  /** Called after each command. Throws if the state machine's state is wrong. */
  readonly inspect?: (machine: Machine, command: Command, result: Result) => void;
  /** Whether the result says that the command was refused. A refused command must not have changed anything. */
  readonly isRefused?: (result: Result) => boolean;
  /** The largest time between two commands, in milliseconds. Default: 100. */
  readonly pauseMsMax?: number;
  /** How many sequences of commands are drawn. Default: 20. */
  readonly seeds?: number;
  /** The number of commands in a sequence. Default: 200. */
  readonly commands?: number;
}

type Checked<Command, Result> = Pick<
  StateMachine<Command, Result, never, unknown>,
  "apply" | "commands" | "digest" | "restore" | "results" | "snapshot"
>;

interface Step<Command> {
  readonly command: Command;
  readonly at: LogPosition;
  /** Whether a copy is restored from a snapshot after this command. */
  readonly isSnapshot: boolean;
}

/** A member of the group: a state machine and what it has emitted. */
interface Member<Machine> {
  readonly machine: Machine;
  readonly emitted: unknown[];
}

/**
 * Applies random sequences of commands to a state machine, and throws if one of these rules does not hold:
 *
 * - results agree with the model, if there is one;
 * - a refused command changes nothing, however often it is repeated;
 * - commands and results stay the same when they are encoded and decoded;
 * - a copy that is restored from a snapshot always gives the same results, emits the same events and writes the same snapshots
 *   as the original state machine.
 *
 * The error contains the shortest sequence of commands found that breaks the rule.
 */
export async function checkStateMachine<Command, Result, Machine extends Checked<Command, Result>>(
  check: StateMachineCheck<Machine, Command, Result>,
): Promise<void> {
  for (let seed = 1; seed <= (check.seeds ?? 20); seed++) {
    const steps: Step<Command>[] = [];
    try {
      await run(check, drawn(check, seed, steps));
    } catch (error) {
      const { left, last } = await shortest(check, steps, error);
      const list = left.map(({ command, at, isSnapshot }) => {
        const text = inspect(command, { depth: 6, breakLength: 110, maxStringLength: 100 });
        return `  ${at.index} at ${at.time} ms: ${text}${isSnapshot ? ", then a snapshot" : ""}`;
      });
      const reason = isError(last) ? last.message : String(last);
      throw new Error(`seed ${seed}: ${reason}\n\nafter these commands:\n${list.join("\n")}`, {
        cause: last,
      });
    }
  }
}

type Next<Machine, Command> = (machine: Machine) => Step<Command> | undefined;

/** Draws steps while they are applied, and adds them to `steps`. */
function drawn<Machine, Command, Result>(
  { draw, pauseMsMax = 100, commands = 200 }: StateMachineCheck<Machine, Command, Result>,
  seed: number,
  steps: Step<Command>[],
): Next<Machine, Command> {
  const random = seededRandom(seed);
  let time = 0;
  return (machine) => {
    if (steps.length >= commands) return undefined;
    // Several commands often have the same time, as they do in a real log.
    if (random.float() < 0.5) time += random.between(0, pauseMsMax);
    const at = { index: steps.length + 1, time, term: 1 };
    const step = { command: draw(random, machine, at), at, isSnapshot: random.float() < 0.05 };
    steps.push(step);
    return step;
  };
}

/** Removes steps as long as the remaining steps still fail. */
async function shortest<Machine extends Checked<Command, Result>, Command, Result>(
  check: StateMachineCheck<Machine, Command, Result>,
  steps: readonly Step<Command>[],
  error: unknown,
): Promise<{ readonly left: readonly Step<Command>[]; readonly last: unknown }> {
  let left = steps;
  let last = error;
  for (let size = Math.ceil(left.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2))
    for (let from = left.length - size; from > -size; from -= size) {
      const fewer = left.filter((_, i) => i < from || i >= from + size);
      const rest = fewer.values();
      try {
        await run(check, () => rest.next().value);
      } catch (again) {
        // Without the earlier commands, a command may fail for a different reason.
        if (kindOf(again) !== kindOf(last)) continue;
        left = fewer;
        last = again;
      }
    }
  return { left, last };
}

const kindOf = (error: unknown): string => String(error).split(":", 2).join();

async function run<Machine extends Checked<Command, Result>, Command, Result>(
  check: StateMachineCheck<Machine, Command, Result>,
  next: Next<Machine, Command>,
): Promise<void> {
  const create = (): Member<Machine> => {
    const emitted: unknown[] = [];
    return { emitted, machine: check.create((event) => emitted.push(structuredClone(event))) };
  };
  const model = check.model?.();
  const member = create();
  /** Copies that were restored from the first snapshot and from the latest snapshot. */
  const copies: Member<Machine>[] = [];
  const apply = ({ machine, emitted }: Member<Machine>, command: Command, at: LogPosition) => {
    emitted.length = 0;
    const { commands, results } = machine;
    const decoded = commands.decode(commands.encode(command));
    return { result: results.decode(results.encode(machine.apply(decoded, at))), emitted };
  };
  for (let step = next(member.machine); step !== undefined; step = next(member.machine)) {
    const { command, at, isSnapshot } = step;
    const done = apply(member, command, at);
    const { result } = done;
    if (model) same("the result differs from the model's", result, model.apply(command, at));
    for (const copy of copies) same("a restored copy gives another result", apply(copy, command, at), done);
    if (check.isRefused?.(result)) {
      const before = await stored(member.machine);
      same("a repeated command is no longer refused", apply(member, command, at), { result, emitted: [] });
      for (const copy of copies) apply(copy, command, at);
      same("a refused command changes the state", await stored(member.machine), before);
    }
    check.inspect?.(member.machine, command, result);
    if (!isSnapshot) continue;
    const snapshot = await stored(member.machine);
    for (const { machine } of copies) {
      same("a restored copy writes another snapshot", await stored(machine), snapshot);
      same("a restored copy has another digest", machine.digest?.(), member.machine.digest?.());
    }
    const restored = create();
    await restored.machine.restore(
      (async function* () {
        yield snapshot;
      })(),
    );
    copies.splice(1, 1, restored);
  }
}

async function stored(machine: Pick<StateMachine<never, never>, "snapshot">): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  // Copy the chunk, because the state machine may reuse its buffer.
  for await (const chunk of machine.snapshot()) chunks.push(Uint8Array.from(chunk));
  return Buffer.concat(chunks);
}

function same(rule: string, actual: unknown, expected: unknown): void {
  try {
    deepStrictEqual(actual, expected);
  } catch (error) {
    throw new Error(`${rule}: ${(error as Error).message}`);
  }
}
