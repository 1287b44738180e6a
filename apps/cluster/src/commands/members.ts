import { StoreClient } from "../client/client.ts";
import { explainWaiting } from "../command-line/terminal.ts";
import { RequestRefusedError } from "../errors.ts";
import type { MemberView } from "../node/members.ts";
import { table } from "./output.ts";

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

export function members(nodes: readonly string[], json?: boolean, token?: string): Promise<string> {
  return printed(new StoreClient(nodes, { ...explainWaiting, token }).members(), json);
}

export function add(id: string, { nodes, token, json, ...options }: ChangeOptions): Promise<string> {
  return printed(
    new StoreClient(nodes, { ...explainWaiting, token, timeoutMs }).addMember(id, options),
    json,
  );
}

export function remove(id: string, { nodes, token, json, force }: ChangeOptions): Promise<string> {
  return printed(
    new StoreClient(nodes, { ...explainWaiting, token, timeoutMs }).removeMember(id, force),
    json,
  );
}
