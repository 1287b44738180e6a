// A client of one release passes HTTP requests on to a node of the other. Up to 1.1.0, it sends only the hash of their token.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { type Release, say, start } from "../trial.ts";
import type * as Program from "./forwarding-program.ts";

const program = new URL("forwarding-program.ts", import.meta.url);

async function check(clientRelease: Release, nodeRelease: Release): Promise<void> {
  await using node = await start<typeof Program>(nodeRelease, program, "forwarding-node");
  await using clients = await start<typeof Program>(clientRelease, program, "forwarding-clients");
  const declared = randomBytes(32).toString("hex");
  const [url, admin, brief, reader] = await node.call("startNode", declared, [
    { name: "admin", scopes: ["all"] },
    { name: "brief", scopes: ["all"], ttlMs: 3_600_000 },
    { name: "reader", scopes: ["store:read"] },
  ]);
  const scopes = ["store:read"];
  const requests = [
    { own: reader, token: declared, path: "/jobs/mail", body: 1 },
    { own: admin, token: admin, path: "/workflows/order/1", body: 1 },
    { own: reader, token: admin, path: "/jobs/mail", body: 1, refusal: 401 },
    { own: brief, token: admin, path: "/tokens", body: { scopes, ttlMs: 60_000 } },
    { own: brief, token: admin, path: "/tokens", body: { scopes }, refusal: 403 },
  ];
  for (const { own, token, path, body, refusal } of requests) {
    const response = await fetch(`${await clients.call("startClient", url, own!)}/coterie/v1${path}`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    const status = (nodeRelease === "today" && refusal) || 201;
    assert.equal(response.status, status, text);
    if (status !== 201) assert.match(text, /Upgrade that client/);
  }
  say(`ok    forwarding, with the client on ${clientRelease} and the node on ${nodeRelease}`);
}

await check("last", "today");
await check("today", "last");
