import type { Random } from "@coterie/node-kit";
import type { Operation, Workload } from "../suite.ts";

/** How many calls of one kind were made, and how many of them were answered. */
export interface Answers {
  readonly asked: number;
  readonly answered: number;
}

/** With more kinds than this, `op` or `type` contains arbitrary values instead of kinds. */
const kindsMax = 40;
/** How many calls are drawn to find one of a kind. */
const drawsMax = 100;

/** Counts the calls of a history by kind. */
export function countAnswers<Call>(
  history: readonly Operation<Call>[],
  workload: Pick<Workload<never, Call>, "kind">,
): ReadonlyMap<string, Answers> {
  const kinds = new Map<string, { asked: number; answered: number }>();
  const all = { asked: 0, answered: 0 };
  for (const { input, outcome } of history) {
    const kind = kindOf(input, workload);
    const ofKind = kinds.get(kind) ?? { asked: 0, answered: 0 };
    if (kinds.size <= kindsMax) kinds.set(kind, ofKind);
    for (const count of [ofKind, all]) {
      count.asked++;
      if (outcome === "ok") count.answered++;
    }
  }
  return kinds.size <= kindsMax ? kinds : new Map([["call", all]]);
}

/** The kind of a call, without its arguments. */
export function kindOf<Call>(call: Call, { kind }: Pick<Workload<never, Call>, "kind">): string {
  if (kind) return kind(call);
  const { op, type } = (call ?? {}) as { readonly op?: unknown; readonly type?: unknown };
  return [op, type].find((name) => typeof name === "string") ?? "call";
}

/** A group of calls that were never answered, with a similar call to try again. */
export interface Silent<Call> {
  /** For example `of kind get` or `of client 3`. */
  readonly whose: string;
  readonly asked: number;
  readonly call: Call;
}

/** Kinds of calls, and clients with more than one call, that were never answered. */
export function findSilent<Node, Call>(
  history: readonly Operation<Call>[],
  workload: Workload<Node, Call>,
  random: Random,
): readonly Silent<Call>[] {
  const due = history.filter(({ input }) => !workload.mayGoUnanswered?.(input));
  const silent: Silent<Call>[] = [];
  // Workloads make their values and ids unique by the index, so no two calls may get the same one.
  const nextIndex = (): number => history.length + 1_000 + silent.length * drawsMax;
  for (const [kind, { asked, answered }] of countAnswers(due, workload)) {
    if (answered > 0) continue;
    const isOfKind = (call: Call): boolean => kindOf(call, workload) === kind;
    const last = due.findLast(({ input }) => isOfKind(input)) ?? due.at(-1)!;
    const call = drawLike(workload, isOfKind, 0, nextIndex(), random) ?? last.input;
    silent.push({ whose: `of kind ${kind}`, asked, call });
  }
  if (silent.length > 0) return silent;
  for (const [client, own] of Map.groupBy(due, ({ process }) => Number(process.split(".")[0]))) {
    if (own.length < 2 || own.some(({ outcome }) => outcome === "ok")) continue;
    const mustBeAnswered = (call: Call): boolean => !workload.mayGoUnanswered?.(call);
    const call = drawLike(workload, mustBeAnswered, client, nextIndex(), random) ?? own.at(-1)!.input;
    silent.push({ whose: `of client ${client}`, asked: own.length, call });
  }
  return silent;
}

/** Draws a new call instead of repeating an old one, because a value that is written twice makes the history hard to check. */
function drawLike<Node, Call>(
  { draw }: Workload<Node, Call>,
  fits: (call: Call) => boolean,
  client: number,
  from: number,
  random: Random,
): Call | undefined {
  for (let index = from; index < from + drawsMax; index++) {
    const call = draw(random, { client, index });
    if (fits(call)) return call;
  }
  return undefined;
}

/** Describes the answers, such as `88 of 90 get, 60 of 75 put`. */
export function tellAnswers(kinds: ReadonlyMap<string, Answers>): string {
  return [...kinds].map(([kind, { asked, answered }]) => `${answered} of ${asked} ${kind}`).join(", ");
}
