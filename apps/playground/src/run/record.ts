// Turns a link into a recording. The worker of each page does this, and the tests do it in Node.
import { type Action, type FaultLevel, type Link, LinkError, quote } from "../link.ts";
import type { Caption, Recording } from "../recording.ts";
import { type Level, levelsOf } from "./levels.ts";
import { Run } from "./run.ts";
import type { Command, Director, Sent, Setup } from "./setup.ts";

/** A run, and what the reader can do with it. */
export interface Recorded {
  readonly recording: Recording;
  readonly digest: string;
  readonly story: string | undefined;
  readonly setup: string;
  readonly seed: number;
  readonly faults: FaultLevel;
  /** The levels that the setup offers. */
  readonly faultLevels: readonly Level[];
  readonly actions: readonly Action[];
  readonly hint: string;
  /** The topics of all setups of the page. */
  readonly topics: readonly string[];
  readonly hidden: readonly string[];
  readonly commands: readonly Command[];
  readonly stories: readonly { readonly name: string; readonly title: string }[];
}

export type Reply = { readonly recorded: Recorded } | { readonly problem: string };

function directorOf<State>(run: Run<unknown, State>, setup: Setup, captions: Caption[]): Director<State> {
  const wait = (ms: number): Promise<void> => run.advance(run.now + ms);
  async function until(holds: () => unknown): Promise<void> {
    await run.advance(setup.toMs, () => Boolean(holds()));
    if (!holds()) throw new Error(`The story did not get beyond "${captions.at(-1)?.text}"`);
    // A link can name only whole milliseconds.
    await run.advance(Math.ceil(run.now));
  }
  return {
    wait,
    until,
    say: (text) => void captions.push({ at: run.now, text }),
    state: (id) => run.state(id)!,
    async act(verb, ...args) {
      await run.perform({ at: Math.floor(run.now) + 1, verb, args: args.map(String) });
      await wait(0);
    },
    async untilSent(matches) {
      const since = run.now;
      const sentSince = (at: number): Sent[] =>
        run.sent.filter((message) => message.at >= at && matches(message));
      await until(() => sentSince(since).length > 0);
      await wait(setup.latencyMs * 0.4);
      return sentSince(run.now - setup.latencyMs);
    },
  };
}

/** An empty link opens the first story. Throws `LinkError`. */
export async function record(setups: readonly Setup[], link: Link): Promise<Recorded> {
  const stories = setups.flatMap((setup) => setup.stories);
  const isFree = (link.setup ?? link.seed ?? link.faults ?? link.actions) !== undefined;
  const story = isFree ? undefined : stories.find(({ name }) => name === (link.story ?? name));
  if (!isFree && story === undefined) throw new LinkError(`this page has no story ${quote(link.story!)}`);
  const setup = setups.find(({ name, stories }) =>
    story ? stories.includes(story) : name === (link.setup ?? name),
  );
  if (setup === undefined) throw new LinkError(`this page has no setup ${quote(link.setup!)}`);

  const { faults = "none" } = link;
  const faultLevels = levelsOf(setup);
  const level = faultLevels.find(({ name }) => name === faults);
  if (level === undefined)
    throw new LinkError("it asks for faults of disks, but these nodes have no journal");

  const seed = link.seed ?? setup.seed ?? 1;
  const run = new Run(setup, seed, faults);
  const captions: Caption[] = [];
  await run.advance(setup.fromMs);
  await story?.play(directorOf(run, setup, captions));
  for (const action of link.actions ?? []) await run.perform(action);
  const recording = { ...(await run.finish()), captions };
  return {
    recording,
    digest: run.digest,
    story: story?.name,
    setup: setup.name,
    seed,
    faults,
    faultLevels,
    actions: run.actions,
    hint:
      faults === "none" ? setup.hint : `${level.about} Each fault heals, and the list of events names it.`,
    topics: [...new Set(setups.flatMap(({ topics }) => topics))],
    hidden: setup.hidden ?? [],
    commands: setup.commands,
    stories: stories.map(({ name, title }) => ({ name, title })),
  };
}

/** Makes this worker answer each link with a `Reply`, in order. */
export function serve(setups: readonly Setup[]): void {
  let last = Promise.resolve();
  addEventListener("message", ({ data }: MessageEvent<Link>) => {
    last = last
      .then(async () => postMessage({ recorded: await record(setups, data) } satisfies Reply))
      .catch((error: Error) => postMessage({ problem: error.message } satisfies Reply));
  });
}
