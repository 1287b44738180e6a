import { fork } from "node:child_process";
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { freePorts, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { checkCosts } from "./nodes.ts";

test.serial("changes and catch-ups cost few bytes with 100,000 elements", (t) => checkCosts(t, 100_000));

test.serial("three processes keep each acknowledged change through kill -9", async (t) => {
  const [ids, folder, ports] = [["a", "b", "c"], temporaryFolder(t), await freePorts(3)];
  const addresses = Object.fromEntries(ids.map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));
  const [nodes, acknowledged] = [{}, []];
  const start = (id) => {
    const settings = JSON.stringify({ id, addresses, directory: join(folder, id) });
    const child = fork(new URL("./counting-node.ts", import.meta.url), [settings], {
      execArgv: ["--conditions=@coterie/source"],
    });
    const node = { child, closed: once(child, "close"), changes: 0 };
    nodes[id] = node;
    child.on("message", ({ tag, state }) => {
      node.state = state;
      if (tag === undefined) return;
      acknowledged.push(tag);
      node.changes++;
    });
    return until(() => node.changes >= 30, 60_000);
  };
  const kill = (id) => {
    nodes[id].child.kill("SIGKILL");
    return nodes[id].closed;
  };
  const converge = async () => {
    for (const id of ids) nodes[id].child.send("stop");
    await until(
      () => ids.every((id) => nodes[id].state && isDeepStrictEqual(nodes[id].state, nodes.a.state)),
      60_000,
    );
    const [hits, tags] = nodes.a.state;
    t.is(hits, tags.length);
    t.deepEqual(new Set(acknowledged).difference(new Set(tags)), new Set());
  };
  t.teardown(() => Promise.all(ids.map(kill)));

  await Promise.all(ids.map(start));
  for (const victims of [["a"], ["b", "c"], ids]) {
    await Promise.all(victims.map(kill));
    await Promise.all(victims.map(start));
  }
  await converge();
  await kill("a");
  await rm(join(folder, "a"), { recursive: true });
  await start("a");
  await converge();
  t.log(`${acknowledged.length} acknowledged changes`);
});
