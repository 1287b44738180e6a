import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { op } from "../../src/core/codes.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { Client } from "../support/client.ts";

const program = join(import.meta.dirname, "../../src/run/main.ts");

/** Resolves with the output of a server, once it has started or ended. */
async function start(t, ...flags: string[]): Promise<string> {
  const usual = ["--data", temporaryFolder(t), "--port", "0", "--console", "0"];
  const child = spawn(process.execPath, ["--conditions=@coterie/source", program, ...usual, ...flags]);
  const closed = once(child, "close");
  t.teardown(() => child.kill("SIGKILL") && closed);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  await until(() => /The data is in|--insecure-console/.test(output));
  return output;
}

const nodes = (output: string): Promise<Response> =>
  fetch(`${/http:\S+/.exec(output)}?panel=ZooKeeper+nodes`);

test.serial("the console closes once a client has set an ACL [slow]", async (t) => {
  const output = await start(t);
  await using client = await Client.connect(/connect to (\S+)\./.exec(output)![1]!);
  await client.create("/salary", "private");
  t.regex(await (await nodes(output)).text(), /private/);
  const acl = new JuteWriter().text("/salary").int(1).int(31).text("digest").text("ada:hash").int(-1);
  t.is((await client.call(op.setAcl, acl)).error, 0);
  t.is((await nodes(output)).status, 403);
});

test.serial("a server with logins has a console only with --insecure-console [slow]", async (t) => {
  const login = "-Dzookeeper.superUser=ada";
  t.regex(await start(t, login), /Remove --console, or accept that with --insecure-console/);
  t.is((await nodes(await start(t, login, "--insecure-console"))).status, 200);
});
