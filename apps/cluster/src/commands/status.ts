import type { Status } from "../client/client.ts";
import { answerOf, authorization, bodyOf, refusalOf, routeUrl } from "../client/http.ts";
import { note } from "../command-line/terminal.ts";
import { ClusterUnreachableError, RequestRefusedError } from "../errors.ts";
import { table } from "./output.ts";

const timeoutMs = 5_000;

type GroupStatus = Pick<Status, "role" | "term" | "leader" | "commitIndex">;
/** A node of `openCluster` reports each of its replicated groups. */
type Answer = Status & { readonly groups?: Readonly<Record<string, GroupStatus>> };

/** Resolves with the reason if the address answers without a status, and with undefined if it does not answer. */
async function ask(
  node: string,
  token: string | undefined,
): Promise<Answer | RequestRefusedError | undefined> {
  try {
    const init = { headers: authorization(token), signal: AbortSignal.timeout(timeoutMs) };
    const response = await fetch(routeUrl(node, "/status"), init);
    if (response.ok) return await answerOf<Answer>(response, "commitIndex");
    return response.status < 500 ? refusalOf(response, await bodyOf(response)) : undefined;
  } catch (error) {
    return error instanceof RequestRefusedError ? error : undefined;
  }
}

function describe(nodes: readonly string[], answers: readonly (Answer | undefined)[]): string {
  const hasGroups = answers.some((answer) => answer?.groups);
  const rows = answers.flatMap((answer, i) => {
    if (answer === undefined) return [[nodes[i]!, "", "", "no answer", "", "", "", ""]];
    return Object.entries<GroupStatus>(answer.groups ?? { store: answer }).map(([name, group]) => {
      const keys = name === "store" ? (answer.keys ?? "") : "";
      // A node that holds no replica of a group knows only its leader.
      if (group.term === 0 && group.leader)
        return [nodes[i]!, answer.id, name, "no replica", "", group.leader, "", keys];
      return [
        nodes[i]!,
        answer.id,
        name,
        group.role,
        group.term,
        group.leader ?? "",
        group.commitIndex,
        keys,
      ];
    });
  });
  const shown = <Cell>(row: readonly Cell[]): readonly Cell[] => (hasGroups ? row : row.toSpliced(2, 1));
  return table(
    shown(["http", "node", "group", "role", "term", "leader", "commit index", "keys"]),
    rows.map(shown),
  );
}

/** The status of each node, as a table or as JSON. Throws if no node reports its status. */
export async function status(nodes: readonly string[], json = false, token?: string): Promise<string> {
  const results = await Promise.all(nodes.map((node) => ask(node, token)));
  const refusals = results.filter((result) => result instanceof RequestRefusedError);
  const answers = results.map((result) => (result instanceof RequestRefusedError ? undefined : result));
  if (answers.every((answer) => answer === undefined))
    throw (
      refusals[0] ??
      new ClusterUnreachableError(`No node answers at ${nodes.join(", ")}: is the cluster running?`)
    );
  for (const { message } of refusals) note(message);
  return json
    ? JSON.stringify(answers.map((answer, i) => ({ http: nodes[i], ...answer })))
    : describe(nodes, answers);
}
