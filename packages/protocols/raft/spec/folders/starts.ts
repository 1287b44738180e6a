import type { Group, Node } from "./group.ts";
import { empty, has, type Log, type Marks, markOf, original, show, unmarked } from "./logs.ts";
import type { Start } from "./scene.ts";
import type { Offer } from "./search.ts";

// The states in which the searches begin.

export const earlierHistory = "1.x";

/** One way in which a node may start. */
interface Choice {
  readonly text: string;
  readonly folder: number;
  readonly log?: Log;
  /** An open charter. */
  readonly charter?: Log;
  readonly isPromised?: boolean;
}

interface Choices {
  of(node: Node): Choice[];
  readonly acknowledged?: Log;
}

export function offerStarts(g: Group, offer: Offer): void {
  const { of, acknowledged = empty } = choicesFor[g.scene.start](g);
  let starts: Choice[][] = [[]];
  for (const node of g.nodes) starts = starts.flatMap((start) => of(node).map((one) => [...start, one]));
  // An unconfirmed folder may have replaced one that had the entries.
  const mayHaveAcknowledged = ({ log = empty, folder }: Choice): boolean =>
    folder === 2 || has(log, acknowledged);
  const quorum = g.scene.commitQuorum || (g.scene.voters >> 1) + 1;
  for (const start of starts.filter((one) => one.filter(mayHaveAcknowledged).length >= quorum))
    offer(`at the start, ${g.nodes.map(({ id, name }) => `${name} ${start[id]!.text}`).join("; ")}`, () => {
      g.run.acknowledged = acknowledged.id;
      g.run.termMax = acknowledged.term + g.scene.terms;
      g.run.isMending = Number(g.scene.progress && start.some(({ folder }) => folder === 2));
      for (const node of g.nodes) startAs(node, start[node.id]!);
    });
}

function startAs(node: Node, { folder, log = empty, charter = empty, isPromised = false }: Choice): void {
  node.folder = folder;
  node.log = log.id;
  node.term = log.term;
  node.charter = charter.id;
  node.isOpen = Number(charter !== empty);
  node.isPromised = Number(isPromised);
  // The first node has led, and has committed.
  node.isBound = Number(log !== empty && (node.id === 0 || log.history === earlierHistory));
}

/** Lists all founders with this mark. */
export function listing(g: Group, mark: number): Marks {
  return g.nodes.map(({ id }) => (id < g.scene.voters ? mark : 0));
}

const fresh: Choice = { text: "is empty", folder: 1 };

function recorded(g: Group, marks: Marks, { id }: Node): Choice {
  if (!marks[id]) return fresh;
  return { text: `has the record ${show(marks)}`, folder: marks[id], charter: g.logs.charter(marks) };
}

function holding(log: Log, folder: number): Choice {
  const kind = folder > original ? ", confirmed" : markOf(folder) > 1 ? ", unconfirmed" : "";
  return { text: `has ${Math.max(0, log.length - 1)} entries${kind}`, folder, log };
}

const choicesFor: Record<Start, (g: Group) => Choices> = {
  empty: () => ({ of: () => [fresh] }),
  majority(g) {
    const founder = { ...fresh, folder: 1 + original, charter: g.logs.charter(listing(g, unmarked), "") };
    return { of: ({ id }) => [id < g.scene.voters ? founder : fresh] };
  },
  record: (g) => ({ of: (node) => [recorded(g, listing(g, 1), node)] }),
  crashed: (g) => ({ of: (node) => [recorded(g, listing(g, 1), node), { text: "has crashed", folder: 2 }] }),
  records(g) {
    const later = listing(g, 1).with(g.scene.voters - 1, 2);
    const otherwise = (node: Node): Choice =>
      later[node.id] === 2 ? { text: "has no record", folder: 2 } : recorded(g, listing(g, 1), node);
    return { of: (node) => [recorded(g, later, node), otherwise(node)] };
  },
  running(g) {
    const charter = g.logs.charter(listing(g, 1));
    const acknowledged = g.logs.extend(charter, 1);
    const behind = { ...fresh, charter, isPromised: true };
    const isAmongFirst = (id: number): boolean => 2 * id <= g.scene.voters;
    const voter = (id: number): Choice[] => [
      holding(acknowledged, 1),
      ...(isAmongFirst(id) && !g.scene.witness ? [] : [behind]),
    ];
    return {
      acknowledged,
      of: ({ id }) => (id === 0 ? [holding(acknowledged, 1)] : id < g.scene.voters ? voter(id) : [fresh]),
    };
  },
  upgraded(g) {
    const first = g.logs.extend(g.logs.charter(listing(g, unmarked), earlierHistory), 1);
    const acknowledged = g.logs.extend(first, 1);
    const confirmed = [acknowledged, first, empty].map((log) => holding(log, 1 + original));
    const choices = [confirmed.slice(0, 1), [...confirmed, holding(first, 2), holding(empty, 2)]];
    return { acknowledged, of: ({ id }) => choices[id] ?? confirmed };
  },
  "added again"(g) {
    const all = listing(g, unmarked);
    const first = g.logs.extend(g.logs.charter(all, earlierHistory), 1);
    let last = first;
    for (const marks of [all.with(1, 0), all, all.with(2, 0), all]) last = g.logs.extend(last, 1, { marks });
    const again = [last, last.before!].map((log) => holding(log, 2 + original));
    const choices = [[holding(last, 1 + original)], again, again];
    return { acknowledged: last, of: ({ id }) => choices[id] ?? [holding(first, 1 + original)] };
  },
};
