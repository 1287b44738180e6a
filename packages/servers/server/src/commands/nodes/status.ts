import {
  answerOf,
  authorization,
  bodyOf,
  type ErrorBody,
  fetchRoute,
  gatewayPath,
  isGateway,
  refusalOf,
} from "../../client/http.ts";
import { ClusterUnreachableError, RequestRefusedError } from "../../errors.ts";
import { commandName, note } from "../../terminal.ts";
import { table } from "../table.ts";

const timeoutMs = 5_000;
/** A gateway without a majority must have time to say so. */
const gatewayMs = 15_000;

interface GroupStatus {
  readonly role: string;
  readonly term: number;
  readonly leader?: string;
  readonly commitIndex: number;
}

interface Answer extends GroupStatus {
  readonly id: string;
  /** Says why the node cannot confirm its view. */
  readonly outage?: string;
  /** Those of the node itself, such as a full disk. */
  readonly problems?: readonly string[];
  readonly keys?: number;
  /** A node of `openCluster` reports each of its replicated groups. */
  readonly groups?: Readonly<Record<string, GroupStatus>>;
  /** The release of Coterie on each member. */
  readonly releases?: Readonly<Record<string, string>>;
  readonly clusterVersion?: { readonly text: string };
}

/** Resolves with the reason if the address answers without a status, and with undefined if it does not answer. */
async function ask(
  node: string,
  token: string | undefined,
): Promise<Answer | RequestRefusedError | undefined> {
  try {
    const init = {
      headers: authorization(token),
      signal: AbortSignal.timeout(isGateway(node) ? gatewayMs : timeoutMs),
    };
    const response = await fetchRoute(node, "/status", init);
    if (response.ok) return await answerOf<Answer>(response, "commitIndex");
    const body = await bodyOf<ErrorBody>(response);
    if (response.status < 500) return refusalOf(response, body);
    if (!isGateway(node) || body?.error?.message === undefined) return undefined;
    const advice = "Read the logs of the nodes, which say what they wait for.";
    return new RequestRefusedError(response.status, "STORE_UNAVAILABLE", `${body.error.message} ${advice}`);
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

function describeVersions(answers: readonly (Answer | undefined)[]): string {
  const { releases = {}, clusterVersion } = answers.find((answer) => answer?.clusterVersion) ?? {};
  if (clusterVersion === undefined) return "";
  const byRelease = Map.groupBy(Object.keys(releases).sort(), (id) => releases[id]);
  const lines = [...byRelease].map(([release, ids]) => `Coterie ${release}: ${ids.join(", ")}`);
  return ["", "", ...lines, clusterVersion.text].join("\n");
}

/** The status of each node, as a table or as JSON. Throws if no node reports its status. */
export async function status(addresses: readonly string[], json = false, token?: string): Promise<string> {
  const nodes = addresses.map((node) => (isGateway(node) ? node.slice(0, -gatewayPath.length) : node));
  const results = await Promise.all(addresses.map((node) => ask(node, token)));
  const refusals = results.filter((result) => result instanceof RequestRefusedError);
  const answers = results.map((result) => (result instanceof RequestRefusedError ? undefined : result));
  if (answers.every((answer) => answer === undefined))
    throw (
      refusals[0] ??
      new ClusterUnreachableError(
        `No node answers at ${nodes.join(", ")}: is the cluster running? COTERIE_URL or --url gives the address of ${commandName()} serve.`,
      )
    );
  for (const { message } of refusals) note(message);
  for (const answer of answers)
    for (const text of [answer?.problems, answer?.outage].flat()) if (text) note(text);
  // Scripts take success to mean that a gateway serves.
  if (addresses.every(isGateway) && answers.every((answer) => answer === undefined || answer.outage))
    process.exitCode = 1;
  return json
    ? JSON.stringify(answers.map((answer, i) => ({ http: nodes[i], ...answer })))
    : describe(nodes, answers) + describeVersions(answers);
}
