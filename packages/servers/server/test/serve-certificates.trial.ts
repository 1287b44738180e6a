import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";

const canRun = process.platform !== "win32" && spawnSync("openssl", ["version"]).status === 0;

needs(
  "openssl",
  canRun,
  test,
)("serve uses a renewed certificate, survives SIGHUP and declines an offer of HTTP/2", async (t) => {
  const cwd = temporaryFolder(t);
  const ca = [];
  const issue = (days) => {
    const args = `req -x509 -newkey ed25519 -nodes -days ${days} -subj /CN=${days} -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert`;
    execFileSync("openssl", args.split(" "), { cwd, stdio: "pipe" });
    ca.push(readFileSync(join(cwd, "cert")));
  };
  issue(10);
  const flags = "serve --http 127.0.0.1:0 --tls-cert cert --tls-key key".split(" ");
  const main = join(import.meta.dirname, "../src/main.ts");
  const env = { ...process.env, COTERIE_DATA: join(cwd, "data") };
  const node = spawn(process.execPath, ["--conditions=@coterie/source", main, ...flags], { cwd, env });
  const ended = once(node, "exit");
  t.teardown(() => node.kill() && ended);
  let log = "";
  node.stderr.on("data", (chunk) => (log += chunk));
  while (!log.includes("/console") && node.exitCode === null) await sleep(50);
  t.regex(log, /"CN=10".* expires at/);
  issue(90);
  node.kill("SIGHUP");
  const options = { ca, agent: false, headers: { connection: "Upgrade", upgrade: "h2c" } };
  for (;;) {
    const [response] = await once(get(`${/https:[^,]+/.exec(log)[0]}/metrics`, options), "response");
    const { subject, valid_to } = response.socket.getPeerCertificate();
    const metrics = await text(response);
    if (subject.CN === "90")
      return t.true(
        metrics.includes(`listener_certificate_expiry_timestamp_seconds ${Date.parse(valid_to) / 1_000}`),
      );
    await sleep(200);
  }
});
