import { once } from "node:events";
import { createServer } from "node:http";
import { openCluster } from "@coterie/cluster";
import test from "ava";
import { Command } from "commander";
import { gatewayCommands } from "../src/command-line/gateway.ts";

test.serial(
  "jobs and tokens use a gateway, and a job whose answer is lost is added once [slow]",
  async (t) => {
    await using cluster = await openCluster({ inMemory: true, log() {} });
    let losses = 1;
    const server = createServer((request, response) => {
      if (losses-- > 0) response.end = () => response.destroy();
      cluster.handle(request, response);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const [{ log, error }, { COTERIE_TOKEN = "" }] = [console, process.env];
    t.teardown(() => {
      Object.assign(console, { log, error });
      Object.assign(process.env, { COTERIE_TOKEN });
      process.exitCode = undefined;
      server.close().closeAllConnections();
    });
    const coterie = async (...words) => {
      const lines = [];
      console.log = (line) => lines.push(line);
      console.error = () => {};
      const program = new Command().exitOverride().configureOutput({ writeErr() {} });
      gatewayCommands(program);
      await program.parseAsync([...words, "--url", `127.0.0.1:${server.address().port}`], { from: "user" });
      return lines.join("\n");
    };
    const inputs = [];
    await (await cluster.tasks()).work("echo", ({ input }) => inputs.push(input) && input);
    process.env.COTERIE_TOKEN = (await cluster.tokens.create({ name: "first", scopes: ["all"] })).token;
    t.is(await coterie("jobs", "add", "echo", '{"a":1}', "--wait"), '{"a":1}');
    t.deepEqual([inputs, losses < 0, process.exitCode], [[{ a: 1 }], true, undefined]);
    const id = await coterie("jobs", "add", "echo", "--delay", "1h", "--id", "later");
    t.is(await coterie("jobs", "add", "echo", "--id", "later"), id);
    t.is(await coterie("jobs", "get", "echo", id), "delayed");
    t.deepEqual([await coterie("jobs", "get", "echo", id, "--timeout", "20ms"), process.exitCode], ["", 1]);
    const tagged = await coterie("jobs", "add", "echo", "7", "--delay", "1h", "--tags", "a,b");
    t.is(await coterie("jobs", "cancel", "echo", tagged), "cancelled");
    t.is(await coterie("jobs", "list", "echo", "--tags", "b"), `${tagged} cancelled`);
    t.is(await coterie("jobs", "list", "echo", "--status=completed"), `${id - 1} completed`);
    await t.throwsAsync(coterie("jobs", "list", "echo", "--state", "done"), {
      message: /Did you mean --status/,
    });
    t.regex(
      await coterie("jobs", "get", "echo", `${id - 1}`, "--details"),
      /input: \{"a":1\}\nattempt 1 on .*: completed/,
    );
    await t.throwsAsync(coterie("jobs", "add", "echo", "text"), { message: /not JSON/ });
    process.env.COTERIE_TOKEN = await coterie("tokens", "create", "admin", "--scope", "all", "--ttl", "2h");
    const listed = JSON.parse(await coterie("tokens", "list", "--json"));
    const { createdAt, expiresAt } = listed.find(({ name }) => name === "admin");
    t.is(expiresAt - createdAt, 7_200_000);
    await coterie("tokens", "revoke", "admin");
    await t.throwsAsync(coterie("tokens", "list"), { message: /revoked/ });
  },
);
