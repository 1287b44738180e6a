// The life of a token with narrow scopes.
import type { Link } from "@coterie/service-kit/internal/remote";
import type { ClusterHandle } from "../../src/index.ts";
import { hashOf } from "../../src/tokens/tokens.ts";
import { type Deployment, Violation } from "./deployment.ts";
import { clients } from "./settings.ts";

const scopes = [
  "store:write:own/",
  "store:read:app/register/",
  "jobs:read:app-note",
  "locks:write:own",
  "cluster:write:own",
];

/** `tokens.create` draws the text from the system, which would change the world's digest. */
const addToken = (link: Link, name: string, more: object): Promise<unknown> =>
  link.call("tokens.add", { name, hash: hashOf(name), ...more }, { isChange: true });

const beyondScopes: Record<string, (client: ClusterHandle, link: Link) => Promise<unknown>> = {
  "write a key that it may only read": async (client) => (await client.store()).put("app/register/x", ""),
  "read another key": async (client) => (await client.store()).get("app/news"),
  "read a wider range": async (client) => (await client.store()).range({ from: "own/", to: "p" }),
  "delete a wider range": async (client) => (await client.store()).delete({ prefix: "own" }),
  "compare another key": async (client) =>
    (await client.store()).txn({ if: [["app/news", "version", "=", 0]] }),
  "write another key in else": async (client) =>
    (await client.store()).txn({ else: [{ put: "other", value: "" }] }),
  "watch other keys": async (client) => (await client.store()).watch({ prefix: "app/" }, { from: 1 }).next(),
  "add a job that it may only read": async (client) => (await client.tasks()).add("app-note", -1),
  "pause jobs": async (client) => (await client.tasks()).pause("app-note"),
  "count other jobs": async (client) => (await client.tasks()).counts("app-sum"),
  "take another lock": async (client) => (await client.coordination()).withLock("other", () => {}),
  "read another file": async (client) => (await client.coordination()).files.read("/app-counter"),
  "take a backup": (client) => Array.fromAsync(client.backup()),
  "move the leaders": (client) => client.transferLeadership(),
  "remove a node": (client) => client.remove("none"),
  "create a wider token": (_, link) => addToken(link, "own-wider", { scopes: ["store:write"] }),
};

async function demandDenial(what: string, attempt: Promise<unknown>): Promise<void> {
  try {
    await attempt;
  } catch (error) {
    if ((error as Error).name === "AccessDeniedError") return;
    throw error;
  }
  throw new Violation("access", `a token could ${what}`);
}

/** Creates a token, and tries what it may and may not do. Then the token is kept, is revoked or expires. */
export async function useToken(deployment: Deployment, end: "keep" | "revoke" | "expire"): Promise<void> {
  const { world, tokens } = deployment;
  const name = `token-${++deployment.lastId}`;
  await deployment.on("admin", async ({ connect }) => {
    const admin = await connect(clients.admin.token);
    await using _ = admin.client;
    await addToken(admin.link, name, { scopes, ...(end === "expire" && { ttlMs: 5_000 }) });
    const createdAt = world.now;
    if (end === "keep") tokens.set(name, { createdAt });
    const { client, link } = await connect(name);
    await using __ = client;
    await (await client.store()).put("own/key", "");
    await (await client.store()).get("app/register/x");
    for (const [what, attempt] of Object.entries(beyondScopes))
      await demandDenial(what, attempt(client, link));
    if (end === "keep") return;
    if (end === "revoke") await admin.client.tokens.revoke(name);
    else await deployment.sleep(createdAt + 5_100 - world.now);
    tokens.set(name, { createdAt, revokedAt: world.now });
    await demandDenial("connect after its end", connect(name));
    if (!deployment.isCalm) return;
    await deployment.sleep(1_000);
    await demandDenial("use its connection after its end", link.call("cluster.barrier", null));
  });
}

/** Every node knows which tokens are valid. */
export async function auditTokens(deployment: Deployment): Promise<void> {
  for (const id of deployment.nodes)
    for (const [name, { revokedAt }] of deployment.tokens) {
      const checking = deployment.on(id, ({ cluster }) => cluster.tokens.check(name));
      if (revokedAt !== undefined) await demandDenial(`be used on ${id} after its end`, checking);
      else if ((await checking).scopes.length !== scopes.length)
        throw new Violation("access", `${name} has other scopes on ${id}`);
    }
}
