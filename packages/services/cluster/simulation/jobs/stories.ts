// A story is a few calls of one caller about one job or run. Stories meet because they share a few keys and ids.
import type { Random } from "@coterie/host";
import { pick } from "@coterie/simulation";
import type { Order } from "./application.ts";
import { type AddOptions, backlogNames, type Input, liveNames } from "./history.ts";

export interface NewJob {
  readonly name: string;
  readonly input: Input;
  readonly options: AddOptions;
}

type Later<Action> = readonly (readonly [afterMs: number, action: Action])[];

export type Story =
  | {
      readonly op: "job";
      readonly job: NewJob;
      readonly later: Later<"result" | "get" | "cancel" | "abort" | "retry" | "add">;
    }
  | { readonly op: "run"; readonly job: NewJob; readonly abortAfterMs?: number }
  | { readonly op: "series"; readonly jobs: readonly NewJob[]; readonly gapMs: number }
  | {
      readonly op: "order";
      readonly id: string;
      readonly order: Order;
      readonly later: Later<
        "await job" | "await run" | "cancel run" | "retry run" | "rewind run" | "retry" | "abort"
      >;
      /** The run's process crashes this long after the first call that cancels or retries. */
      readonly crashAfterMs?: number;
    }
  | { readonly op: "limit"; readonly concurrency: number }
  | { readonly op: "crash"; readonly victim: "worker" | "caller" | "leader"; readonly forMs: number };

const keys = ["a", "b", "c", "d"];
const endings: readonly Input["endings"][] = [
  ["fail"],
  ["fail"],
  ["postpone"],
  ["postpone", "fail"],
  ["fatal"],
  ["fatal"],
  ["fail", "fail", "fail"],
];

function drawInput(random: Random, label: string, trouble: number): Input {
  return {
    label,
    takesMs: pick(random, [10, 10, 50, 200, 600]),
    endings: random.float() < trouble ? pick(random, endings) : [],
    isStubborn: random.float() < 0.5,
  };
}

function drawJob(random: Random, label: string, trouble = 0.4): NewJob {
  const options = {
    ...(random.float() < 0.6 && { key: pick(random, keys) }),
    ...(random.float() < 0.3 && { priority: random.between(1, 2) }),
    ...(random.float() < 0.6 && { keyOrder: "priority" as const }),
    ...(random.float() < 0.2 && { delayMs: random.between(100, 1_500) }),
  };
  return { name: pick(random, liveNames), input: drawInput(random, label, trouble), options };
}

function drawLater<const Action>(random: Random, courses: readonly (readonly Action[])[]): Later<Action> {
  return pick(random, courses).map((action) => [pick(random, [0, 0, 3, 30, 150, 500]), action]);
}

function drawSeries(
  random: Random,
  label: string,
  name: string,
  trouble: number,
  common: AddOptions,
): NewJob[] {
  return Array.from({ length: random.between(3, 6) }, (_, i) => {
    const { input, options } = drawJob(random, `${label}.${i}`, trouble);
    return { name, input, options: { ...options, ...common } };
  });
}

const kinds = {
  job(random, label) {
    const job = drawJob(random, label);
    const id = pick<AddOptions>(random, [
      {},
      { id: `kept ${random.between(1, 4)}` },
      { id: `free ${random.between(1, 2)}`, rememberMs: 0 },
    ]);
    const later = drawLater(random, [
      ["get", "result"],
      ["cancel", "result", "add"],
      ["abort", "add", "result"],
      ["result", "retry", "result"],
      ["add", "result", "add", "get"],
    ]);
    return { op: "job", job: { ...job, options: { ...job.options, ...id } }, later };
  },
  run: (random, label) => ({
    op: "run",
    job: drawJob(random, label),
    ...(random.float() < 0.4 && { abortAfterMs: random.between(20, 200) }),
  }),
  burst: (random, label) => ({
    op: "series",
    jobs: drawSeries(random, label, pick(random, liveNames), 0.2, { key: pick(random, keys) }),
    gapMs: 0,
  }),
  debounce(random, label) {
    const delay = pick<AddOptions>(random, [{}, {}, { delayMs: 100 }, { delayMs: 500, delayMsMax: 600 }]);
    const options = {
      id: `${delay.delayMsMax ? "feed" : "page"} ${random.between(1, 2)}`,
      replace: true,
      ...delay,
    };
    return {
      op: "series",
      jobs: drawSeries(random, label, pick(random, liveNames), 0.6, options),
      gapMs: pick(random, [30, 150, 350]),
    };
  },
  backlog(random, label) {
    const jobs = drawSeries(random, label, pick(random, backlogNames), 0, {
      key: pick(random, keys),
      keyOrder: "priority",
      delayMs: 0,
    });
    return {
      op: "series",
      jobs: jobs.map((job) => ({ ...job, input: { ...job.input, takesMs: 50 } })),
      gapMs: 0,
    };
  },
  order(random, id) {
    const jobs = liveNames.slice(0, pick(random, [1, 1, 2])).map((name) => ({
      name,
      input: {
        ...drawInput(random, `${id} ${name}`, 0.8),
        run: id,
        ...(random.float() < 0.15 && { timeoutMs: pick(random, [2, 400]) }),
      },
      ...(random.float() < 0.3 && { key: pick(random, keys) }),
    }));
    const later = drawLater(random, [
      ["cancel run"],
      ["await job", "cancel run"],
      ["await job", "cancel run", "await run", "retry"],
      ["await job", "abort", "await run", "retry run"],
      ["await run", "retry"],
      ["await run", "retry", "retry run"],
      ["await run", "retry run", "retry"],
      ["await run", "retry", "cancel run"],
      ["await run", "rewind run", "cancel run"],
    ]);
    return {
      op: "order",
      id,
      order: { jobs, cleanup: pick(random, ["none", "none", "step", "job"] as const) },
      later,
      ...(random.float() < 0.15 && { crashAfterMs: random.between(1, 8) }),
    };
  },
  limit: (random) => ({ op: "limit", concurrency: random.between(1, 4) }),
  crash: (random) => ({
    op: "crash",
    victim: pick(random, ["worker", "worker", "caller", "leader"] as const),
    forMs: pick(random, [10, 300, 2_000]),
  }),
} satisfies Record<string, (random: Random, label: string) => Story>;

const weights = { job: 5, run: 2, burst: 2, debounce: 2, backlog: 2, order: 6, limit: 2, crash: 1 };
const lots = Object.entries(weights).flatMap(([kind, weight]) =>
  Array<keyof typeof kinds>(weight).fill(kind as never),
);

export function drawStory(random: Random, { index }: { readonly index: number }): Story {
  return kinds[pick(random, lots)](random, `#${index}`);
}

/** The same story with other labels. */
export function repeated(story: Story): Story {
  return JSON.parse(JSON.stringify(story).replaceAll("#", "##")) as Story;
}
