import type { Host } from "@coterie/host";
import type { Suite } from "@coterie/simulation";
import {
  type Change,
  changesNear,
  type Ending,
  type Operation,
  type Program,
} from "@coterie/test-support/calm/program";
import { calmSuite } from "@coterie/test-support/calm/suite";
import { judgeReads } from "./reads.ts";
import { type Call, type TableNode, tableWorkload } from "./workload.ts";

/** How long after a change of the members a read may return an older value. */
export const brieflyMs = 5_000;

/** How a type of table is opened and removed, and what it promises beyond its reads. */
export interface TableProgram<Node> extends Omit<Program<Host, Node, Call>, "workload"> {
  /** Whether a change moves keys to other nodes. Default: all but restarts do. */
  movesKeys?(change: Change, ending: Ending<Node, Call>): boolean;
  /** How much longer a join lasts for each node that starts with it. Default: 0. */
  readonly joinMsPerNode?: number;
}

/** A calm suite with the workload and the judge of all tables. `create` runs for each world, so its result may have state. */
export function calmTableSuite<Node extends TableNode>(create: () => TableProgram<Node>): Suite<Node, Call> {
  const suiteOf = ({ movesKeys = ({ kind }) => kind !== "restart", ...program }: TableProgram<Node>) =>
    calmSuite<Host, Node, Call>({
      measure: ({ table }) => table.metrics(),
      ...program,
      workload: tableWorkload(),
      exceptions: {
        "old-read": "While nodes join or leave, a read may briefly return an older value.",
        ...program.exceptions,
      },
      judgeEnding(ending) {
        const moves = ending.changes.filter((change) => movesKeys(change, ending));
        const joinMs = ({ kind, nodes }: Change): number =>
          kind === "grow" ? nodes.length * (program.joinMsPerNode ?? 0) : 0;
        const mayBeOld = (call: Operation<Call>): boolean =>
          moves.some((move) => changesNear([move], call, brieflyMs + joinMs(move)).length > 0);
        return judgeReads(ending, mayBeOld) ?? program.judgeEnding?.(ending);
      },
    });
  return { ...suiteOf(create()), script: () => suiteOf(create()).script() };
}
