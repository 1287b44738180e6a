import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { Client, creating, reading } from "@coterie/zookeeper/test/client";
import { code, op } from "../../../../../packages/servers/zookeeper/src/core/codes.ts";
import { JuteWriter } from "../../../../../packages/servers/zookeeper/src/jute/writer.ts";
import { type Configuration, flags, mainOfServer, recoverServer } from "../configuration.ts";
import type { Node } from "../node.ts";
import { limitMs, requestMs, until } from "../waiting.ts";

const superuser = "super:contract";

/** The server ignores the election port, so the line repeats the peer port. */
const lineOf = (node: Node): string =>
  `server.${node.name}=${node.address("peer")}:${node.ports.peer};${node.address("client")}`;

/** Runs `work` in a new session. Its calls resolve with the reply's record, and throw if the reply is an error. */
async function inSession(node: Node, work, timeoutMs = requestMs) {
  node.checkRunning();
  const signal = AbortSignal.timeout(timeoutMs);
  await using client = await Client.connect(
    connect({ host: "127.0.0.1", port: node.ports.client, signal }),
    30_000,
  );
  const result = await work(async (type: keyof typeof op, request: JuteWriter) => {
    const { error, record } = await client.call(op[type], request);
    if (error === code.ok) return record;
    throw new Error(`${type} at ${node.name}: ${Object.keys(code).find((name) => code[name] === error)}`);
  });
  await client.close();
  return result;
}

async function reconfig(node: Node, joining: Node | undefined, ...leaving: Node[]): Promise<void> {
  if (joining) {
    joining.start();
    await until(`${joining.name} is live`, () => joining.probe("/livez"));
  }
  const change = new JuteWriter()
    .text(joining ? lineOf(joining) : "")
    .text(leaving.map(({ name }) => name).join());
  const work = async (call) => {
    await call("auth", new JuteWriter().int(0).text("digest").text(superuser));
    await call("reconfig", change.text("").long(-1));
  };
  await inSession(node, work, limitMs);
}

export const zookeeper: Configuration = {
  name: "zookeeper",
  main: mainOfServer("zookeeper"),
  start(node) {
    const file = `${node.directory}.cfg`;
    writeFileSync(file, ["reconfigEnabled=true", ...node.peers.map(lineOf)].join("\n"));
    const digest = createHash("sha1").update(superuser).digest("base64");
    return [
      file,
      `-Dzookeeper.DigestAuthenticationProvider.superDigest=super:${digest}`,
      ...flags({
        id: node.name,
        data: node.directory,
        "admin-port": node.ports.admin,
        "metrics-port": node.ports.metrics,
        join: node.joins,
      }),
    ];
  },
  recover: recoverServer,
  probePort: "admin",
  metricsPort: "metrics",
  panels: ["ZooKeeper nodes", "ZooKeeper sessions"],
  write: (node, value) => inSession(node, (call) => call("create", creating(`/${value}`, value))),
  read: (node) =>
    inSession(node, async (call) => {
      await call("sync", new JuteWriter().text("/"));
      const children = await call("getChildren", reading("/"));
      const values: string[] = [];
      for (let left = children.int(); left > 0; left--)
        values.push((await call("getData", reading(`/${children.text()}`))).text());
      return values;
    }),
  voters: (node) =>
    inSession(node, async (call) => {
      const text = (await call("getData", reading("/zookeeper/config"))).text();
      return [...text.matchAll(/^server\.(\d+)=.*:participant/gm)].map(([, id]) => id);
    }),
  isLeader: async (node) => (await node.json("admin", "/commands/leader")).is_leader === true,
  add: (node, joining) => reconfig(node, joining),
  remove: (node, leaving) => reconfig(node, undefined, leaving),
  forget: (survivor, lost) => reconfig(survivor, undefined, ...lost),
  replace: (node, lost, joining) => reconfig(node, joining, lost),
};
