// Stories must match the history and their titles.
import test from "ava";
import * as fc from "fast-check";
import { type Anomaly, checkTransactions, type Operation, type TransactionStep } from "../../src/index.ts";

type Transaction = Extract<
  Operation<readonly TransactionStep[], readonly TransactionStep[]>,
  { outcome: "ok" }
>;

const plans = fc.array(
  fc.record({
    steps: fc.array(fc.tuple(fc.boolean(), fc.constantFrom("x", "y"), fc.nat(9)), {
      minLength: 1,
      maxLength: 3,
    }),
    start: fc.nat(9),
    lasts: fc.nat(9),
  }),
  { minLength: 2, maxLength: 6 },
);

/** Generates transactions whose reads return any version, so that all anomalies occur. */
const histories = (model: "register" | "list-append"): fc.Arbitrary<Transaction[]> =>
  plans.map((planned) => {
    const versions: Record<string, number[]> = { x: [], y: [] };
    let value = 0;
    const writes = planned.map(({ steps }) =>
      steps.map(([reads, key]) => (reads ? 0 : versions[key]!.push(++value) && value)),
    );
    return planned.map(({ steps, start, lasts }, process) => {
      const output = steps.map(([reads, key, choice], i): TransactionStep => {
        if (!reads) return [model === "register" ? "w" : "append", key, writes[process]![i]!];
        const seen = versions[key]!.slice(0, choice % (versions[key]!.length + 1));
        return model === "register" ? ["r", key, seen.at(-1) ?? null] : ["r", key, seen];
      });
      return { process, invokedAt: start, completedAt: start + lasts, input: output, output, outcome: "ok" };
    });
  });

const fits: Partial<Record<string, (edges: readonly string[]) => boolean>> = {
  G0: (edges) => edges.every((edge) => edge === "ww"),
  G1c: (edges) => edges.includes("wr") && !edges.includes("rw") && !edges.includes("rt"),
  "G-single": (edges) => missed(edges) === 1 && !edges.includes("rt"),
  "G-nonadjacent": (edges) => missed(edges) > 1 && !inARow(edges),
  "G2-item": (edges) => missed(edges) > 1 && inARow(edges),
  "G0-realtime": (edges) => edges.includes("rt") && !edges.includes("wr") && !edges.includes("rw"),
  "G1c-realtime": (edges) => edges.includes("rt") && edges.includes("wr") && !edges.includes("rw"),
  "G-single-realtime": (edges) => edges.includes("rt") && missed(edges) === 1,
  "G2-item-realtime": (edges) => edges.includes("rt") && missed(edges) > 1,
};
const missed = (edges: readonly string[]): number => edges.filter((edge) => edge === "rw").length;
const inARow = (edges: readonly string[]): boolean =>
  edges.some((edge, i) => edge === "rw" && edges.at(i - 1) === "rw");

/** Returns an error in a story; undefined if there is none. */
function contradiction({ kind, story }: Anomaly, history: readonly Transaction[]): string | undefined {
  const fit = fits[kind];
  if (fit === undefined) return undefined;
  const lines = [...story.matchAll(/^ {2}T(\d+) < T(\d+) \((\w\w)\): (.*)$/gm)];
  const edges = lines.map(([, , , edge]) => edge!);
  if (lines.some(([, from], i) => lines.at(i - 1)![2] !== from)) return "its lines are not a cycle";
  const lostUpdate = kind === "G-single" && /\(lost update\)/.test(story);
  if (lostUpdate ? edges.includes("rw") : !fit(edges)) return `${edges} is no ${kind}`;
  for (const [, from, to, edge, why] of lines) {
    const [near, far] = [history[Number(from)]!, history[Number(to)]!];
    if (edge === "rt" && !(near.completedAt < far.invokedAt)) return `${why}: it was not`;
    for (const [, who, written, key] of why!.matchAll(/T(\d+) wrote (\d+)(?: to "(\w)")?/g))
      if (
        !history[Number(who)]!.output.some(
          ([verb, at, v]) => verb !== "r" && v === Number(written) && (!key || at === key),
        )
      )
        return `T${who} never wrote ${written}`;
    const read = /T(\d+) (?:read "(\w)" when its latest value was (\d+)|found (\d+) in "(\w)")/.exec(why!);
    if (read && !finds(history[Number(read[1])]!, (read[2] ?? read[5])!, Number(read[3] ?? read[4])))
      return `T${read[1]} never read that`;
  }
  return undefined;
}

function finds({ output }: Transaction, key: string, value: number): boolean {
  return output.some(([verb, at, seen]) => verb === "r" && at === key && [seen].flat().includes(value));
}

for (const model of ["register", "list-append"] as const)
  test(`${model}: stories match their title and the history`, async (t) => {
    const told = new Map<string, number>();
    await fc.assert(
      fc.property(histories(model), (history) => {
        for (const anomaly of checkTransactions(history, { model }).anomalies) {
          told.set(anomaly.kind, (told.get(anomaly.kind) ?? 0) + 1);
          t.is(contradiction(anomaly, history), undefined, `${anomaly.story}\n${JSON.stringify(history)}`);
        }
      }),
      { numRuns: 500 },
    );
    t.log(Object.fromEntries(told));
    for (const kind of ["G-single", "G2-item", "G1c", "G-single-realtime"])
      t.true((told.get(kind) ?? 0) > 5, kind);
  });

test("a lost update is described correctly, for any order of the writes", (t) => {
  const transaction = (process: number, at: number, output: TransactionStep[]): Transaction => ({
    process,
    invokedAt: at,
    completedAt: at + 1,
    input: output,
    output,
    outcome: "ok",
  });
  const history = [
    transaction(0, 0, [["w", "x", 0]]),
    transaction(1, 2, [
      ["r", "x", 0],
      ["w", "x", 1],
    ]),
    transaction(2, 2, [
      ["r", "x", 0],
      ["w", "x", 2],
    ]),
    transaction(3, 10, [["r", "x", 2]]),
  ];
  const { anomalies, strongest } = checkTransactions(history, { model: "register" });
  t.is(strongest, "read-committed");
  t.true(anomalies.some(({ kind }) => kind === "lost-update"));
  for (const anomaly of anomalies) t.is(contradiction(anomaly, history), undefined, anomaly.story);
});
