import { missingMajority } from "@coterie/service-kit/internal/node";
import { clientOf, type MemberView } from "../../client/client.ts";
import { isGateway } from "../../client/http.ts";
import { RequestRefusedError } from "../../errors.ts";
import { note } from "../../terminal.ts";
import { table } from "../table.ts";

/** A membership change waits until a new node has caught up. */
const timeoutMs = 120_000;

interface ChangeOptions {
  readonly nodes: readonly string[];
  readonly token?: string | undefined;
  readonly address?: string;
  /** The member that the new node replaces. */
  readonly replaces?: string;
  readonly force?: boolean;
  readonly json?: boolean;
}

function describe(members: readonly MemberView[], json = false): string {
  if (json) return JSON.stringify(members);
  const rows = members.map(({ id, role, address, state = "", behind = "" }) => [
    id,
    role,
    address,
    state,
    behind,
  ]);
  return table(["node", "role", "address", "state", "entries behind"], rows);
}

/** Formats the members. In a server error, replaces the query parameters with command-line options. */
async function printed(members: Promise<readonly MemberView[]>, json?: boolean): Promise<string> {
  try {
    return describe(await members, json);
  } catch (error) {
    if (!(error instanceof RequestRefusedError)) throw error;
    const message = error.message
      .replace("`force=true`", "--force")
      .replace(
        "say where it listens with its address",
        "say where it listens with --address tcp://HOST:PORT",
      );
    throw new RequestRefusedError(error.status, error.reason, message);
  }
}

export async function members(nodes: readonly string[], json?: boolean, token?: string): Promise<string> {
  const all = await clientOf(nodes, { token }).members();
  const away = missingMajority(
    all.map(({ id, role, state = "" }) => ({ id, state, votes: role !== "learner" })),
  );
  if (nodes.every(isGateway) && (away.length > 0 || all.every(({ role }) => role !== "leader"))) {
    note("the node reaches no majority with a leader, so this is only its own view, which may be old");
    process.exitCode = 1;
  }
  return describe(all, json);
}

export function add(
  id: string,
  { nodes, token, json, address, replaces, force = false }: ChangeOptions,
): Promise<string> {
  return printed(
    clientOf(nodes, { token, timeoutMs }).addMember(id, {
      ...(address !== undefined && { address }),
      ...(replaces !== undefined && { replaces }),
      force,
    }),
    json,
  );
}

export function remove(id: string, { nodes, token, json, force }: ChangeOptions): Promise<string> {
  return printed(clientOf(nodes, { token, timeoutMs }).removeMember(id, force), json);
}
