import { inspect } from "node:util";
import { isError, type Random, seededRandom } from "@coterie/node-kit";
import { refuseUnknown } from "@coterie/options";
import type { LogPosition } from "@coterie/state-machine";
import { OptionError } from "../errors.ts";
import { type CheckRun, createRun, type SeededRun } from "./check-run.ts";
import { type Checked, CheckedGroup, same, stored } from "./checked-group.ts";

/** A small, obvious model of a state machine's behavior. */
export interface Model<Command, Result> {
  /** Applies the command, and returns the result that the state machine must give. May throw an assertion. */
  apply(command: Command, at: LogPosition): Result;
}

/** What `checkStateMachine` needs to know about a state machine. */
export interface StateMachineTest<Machine, Command, Result, Settings = undefined> {
  /** Draws the settings of one sequence, such as small limits. The other functions receive them as `run.settings`. */
  readonly settings?: (random: Random) => Settings;
  /**
   * Returns a new state machine in its initial state. If the state machine emits events while it applies commands, such as
   * granted locks, it passes them to `emit`. Every copy must emit the same events.
   */
  readonly create: (emit: (event: unknown) => void, run: CheckRun<Settings>) => Machine;
  /** Draws the next command. It may read the state machine, so that commands can refer to existing data. */
  readonly draw: (random: Random, machine: Machine, at: LogPosition, run: CheckRun<Settings>) => Command;
  /** Creates a model, whose results must be equal to the state machine's results. */
  readonly model?: (run: CheckRun<Settings>) => Model<Command, Result>;
  /** Called after each command, with the events of that command. Throws if the state machine's state is wrong. */
  readonly inspect?: (
    machine: Machine,
    command: Command,
    result: Result,
    run: CheckRun<Settings>,
    step: { readonly at: LogPosition; readonly emitted: readonly unknown[] },
  ) => void;
  /** Returns what reads show, which must be equal on all copies. Finds indexes and counts that `restore` does not rebuild. */
  readonly observe?: (machine: Machine) => unknown;
  /** Whether the result says that the command was refused. A refused command must not have changed anything. */
  readonly isRefused?: (result: Result, machine: Machine) => boolean;
  /** The rare situations that the sequences are meant to reach. The check fails if `run.reach` never reports one of them. */
  readonly situations?: readonly string[];
  /** The largest usual time between two commands, in milliseconds. Default: 100. */
  readonly pauseMsMax?: number;
  /** The longest idle period, in milliseconds. About one command in 100 follows one. Default: 1,000 times `pauseMsMax`. */
  readonly idleMsMax?: number;
  /** How many sequences of commands are drawn. The environment variable `FC_SEED` selects other sequences. Default: 20. */
  readonly seeds?: number;
  /** The number of commands in a sequence. Default: 200. */
  readonly commands?: number;
}

/** A `StateMachineTest` whose functions do not use the `CheckRun`. */
export interface StateMachineCheck<Machine, Command, Result>
  extends StateMachineTest<Machine, Command, Result> {
  readonly create: (emit: (event: unknown) => void) => Machine;
  readonly draw: (random: Random, machine: Machine, at: LogPosition) => Command;
  readonly model?: () => Model<Command, Result>;
  readonly inspect?: (machine: Machine, command: Command, result: Result) => void;
  readonly isRefused?: (result: Result) => boolean;
}

interface Step<Command> {
  readonly command: Command;
  readonly at: LogPosition;
  /** Whether a copy is restored from a snapshot after this command. */
  readonly isSnapshot: boolean;
  /** Determines what is drawn while the step is applied. */
  readonly seed: number;
}

/**
 * Applies random sequences of commands to a state machine, and throws if one of these rules does not hold:
 *
 * - results agree with the model, if there is one;
 * - a refused command changes nothing, however often it is repeated;
 * - commands and results stay the same when they are encoded and decoded;
 * - a copy that is restored from a snapshot always gives the same results, emits the same events and writes the same snapshots
 *   as the original state machine, whatever state the copy had before;
 * - commands that are applied while a snapshot is read do not change that snapshot;
 * - the sequences reach each of the `situations`.
 *
 * The error contains the shortest sequence of commands found that breaks the rule.
 */
export async function checkStateMachine<
  Command,
  Result,
  Machine extends Checked<Command, Result>,
  Settings = undefined,
>(check: StateMachineTest<Machine, Command, Result, Settings>): Promise<void> {
  checkOptions(check);
  const { seeds = 20, situations = [] } = check;
  const missed = new Set(situations);
  const reach = (situation: string, ...condition: [isReached?: unknown]): void => {
    if (!situations.includes(situation)) throw new Error(`add "${situation}" to the list of situations`);
    if (condition.every(Boolean)) missed.delete(situation);
  };
  const first = firstSeed(seeds);
  for (let seed = first; seed < first + seeds; seed++) {
    const random = seededRandom(seed);
    const run = createRun(anySeed(random), check.settings?.(random) as Settings, reach);
    const steps: Step<Command>[] = [];
    try {
      await play(check, run, drawn(check, run, random, steps));
    } catch (error) {
      const { left, last } = await shortest(steps, error, (next) => play(check, run, next));
      const list = left.map(
        ({ command, at, isSnapshot }) =>
          `  ${at.index} in term ${at.term} at ${at.time} ms: ${show(command)}${isSnapshot ? ", then a snapshot" : ""}`,
      );
      const reason = isError(last) ? last.message : String(last);
      const settings = check.settings ? `with the settings ${show(run.settings)}\n` : "";
      throw new Error(`seed ${seed}: ${reason}\n\n${settings}after these commands:\n${list.join("\n")}`, {
        cause: last,
      });
    }
  }
  if (missed.size > 0)
    throw new Error(
      `no sequence reached these situations: ${[...missed].join("; ")}. Draw smaller limits, other commands or more seeds.`,
    );
}

const optionNames = [
  ...["settings", "create", "draw", "model", "inspect", "observe", "isRefused", "situations"],
  ...["pauseMsMax", "idleMsMax", "seeds", "commands"],
];

/** A check with a wrong option could pass without having checked anything. */
function checkOptions(check: { readonly seeds?: number; readonly commands?: number }): void {
  refuseUnknown("checkStateMachine", check, optionNames, OptionError);
  for (const name of ["seeds", "commands"] as const)
    if (!((check[name] ?? 1) >= 1))
      throw new OptionError(`checkStateMachine: ${name} must be at least 1, not ${check[name]}`);
}

const show = (value: unknown): string => inspect(value, { depth: 6, breakLength: 110, maxStringLength: 100 });

const anySeed = (random: Random): number => random.between(0, 2 ** 31 - 1);

function firstSeed(seeds: number): number {
  const text = process.env.FC_SEED || "1";
  if (!/^-?\d+$/.test(text)) throw new OptionError(`FC_SEED must be an integer, but is "${text}"`);
  return (((Number(text) - 1) * seeds) >>> 0) + 1;
}

type Next<Machine, Command> = (machine: Machine) => Step<Command> | undefined;

/** Draws steps while they are applied, and adds them to `steps`. */
function drawn<Machine, Command, Result, Settings>(
  check: StateMachineTest<Machine, Command, Result, Settings>,
  run: SeededRun<Settings>,
  random: Random,
  steps: Step<Command>[],
): Next<Machine, Command> {
  const { draw, pauseMsMax = 100, idleMsMax = 1_000 * pauseMsMax, commands = 200 } = check;
  // If counters start at 0, a forgotten value looks right. Some start beyond 32 bits.
  const start = (): number =>
    ([0, 1e6, 1e6, 1e9, 5e9][random.between(0, 4)] as number) * random.between(1, 2);
  let [index, time, term] = [start(), start(), random.between(1, 300)];
  return (machine) => {
    if (steps.length >= commands) return undefined;
    // Several commands often have the same time, as they do in a real log.
    if (random.float() < 0.5) time += random.between(0, pauseMsMax);
    if (random.float() < 0.01) time += Math.floor(idleMsMax * random.float() ** 3);
    // A new leader appends an entry that the state machine does not see.
    const elections = random.float() < 0.03 ? random.between(1, 2) : 0;
    term += elections;
    index += 1 + elections;
    const at = { index, time, term };
    const command = draw(run.reseed(anySeed(random)), machine, at, run);
    const isSnapshot = random.float() < 0.05 || steps.length === commands - 1;
    steps.push({ command, at, isSnapshot, seed: anySeed(random) });
    return steps.at(-1);
  };
}

/** Removes steps as long as the remaining steps still fail. */
async function shortest<Command>(
  steps: readonly Step<Command>[],
  error: unknown,
  replay: (next: () => Step<Command> | undefined) => Promise<void>,
): Promise<{ readonly left: readonly Step<Command>[]; readonly last: unknown }> {
  let left = steps;
  let last = error;
  for (let size = Math.ceil(left.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2))
    for (let from = left.length - size; from > -size; from -= size) {
      const fewer = left.filter((_, i) => i < from || i >= from + size);
      const rest = fewer.values();
      try {
        await replay(() => rest.next().value);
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

async function play<Machine extends Checked<Command, Result>, Command, Result, Settings>(
  check: StateMachineTest<Machine, Command, Result, Settings>,
  run: SeededRun<Settings>,
  next: Next<Machine, Command>,
): Promise<void> {
  const model = check.model?.(run);
  const group = new CheckedGroup<Machine, Command, Result>((emit) => check.create(emit, run), check.observe);
  const { machine } = group;
  for (let step = next(machine); step !== undefined; step = next(machine)) {
    const { command, at, isSnapshot, seed } = step;
    const random = run.reseed(seed);
    const { result, emitted } = await group.apply(command, at);
    if (model) same("the result differs from the model's", result, await model.apply(command, at));
    if (check.isRefused?.(result, machine)) {
      const before = await stored(machine);
      same("a repeated command is no longer refused", await group.apply(command, at), {
        result,
        emitted: [],
      });
      same("a refused command changes the state", await stored(machine), before);
    }
    await check.inspect?.(machine, command, result, run, { at, emitted });
    await (isSnapshot ? group.snapshot(random) : group.readOn(random));
  }
}
