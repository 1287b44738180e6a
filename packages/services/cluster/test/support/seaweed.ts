import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "@coterie/test-support";
import { AwsClient } from "aws4fetch";

const installed = join(import.meta.dirname, "../../../../../out/seaweedfs");
const runs = (program: string) => spawnSync(program, ["version"]).status === 0;

/** Finds SeaweedFS on the PATH, or installs it from conda-forge. Undefined if neither is possible. */
export function findWeed() {
  const own = join(installed, "bin/weed");
  const found = ["weed", own].find(runs);
  if (found) return found;
  spawnSync("micromamba", ["create", "-q", "-y", "-p", installed, "-c", "conda-forge", "seaweedfs"], {
    timeout: 120_000,
  });
  return runs(own) ? own : undefined;
}

/** Starts an S3 server on loopback, with the bucket `backups`. */
export async function startWeed(weed: string) {
  const folder = mkdtempSync(join(tmpdir(), "seaweed-"));
  const credentials = { accessKeyId: "trial", secretAccessKey: "a secret for this trial" };
  const user = {
    name: "trial",
    credentials: [{ accessKey: "trial", secretKey: credentials.secretAccessKey }],
  };
  writeFileSync(
    join(folder, "s3.json"),
    JSON.stringify({ identities: [{ ...user, actions: ["Admin", "Read", "Write", "List"] }] }),
  );
  const ports = await freePorts(8);
  const flags = [
    ...["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", `-dir=${folder}`],
    ...[
      "-s3",
      `-s3.config=${folder}/s3.json`,
      "-s3.port.iceberg=0",
      "-volume.max=100",
      "-master.volumeSizeLimitMB=256",
    ],
    ...[`-filer.localSocket=${folder}/filer.sock`, `-s3.localSocket=${folder}/s3.sock`],
    ...["s3", "master", "volume", "filer"].flatMap((part, i) => [
      `-${part}.port=${ports[i]}`,
      `-${part}.port.grpc=${ports[i + 4]}`,
    ]),
  ];
  const server = spawn(weed, ["server", ...flags], { cwd: folder, stdio: "ignore" });
  const exited = once(server, "exit");
  const stop = async () => {
    server.kill("SIGKILL");
    await exited;
    rmSync(folder, { recursive: true });
  };
  process.on("exit", () => server.kill("SIGKILL"));
  // The test runner ends this process with a signal after a timeout.
  for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => process.exit(1));
  const endpoint = `http://127.0.0.1:${ports[0]}`;
  const client = new AwsClient({ ...credentials, service: "s3", retries: 0 });
  const put = (path: string, body?: string) =>
    client.fetch(`${endpoint}/${path}`, { method: "PUT", body, signal: AbortSignal.timeout(10_000) }).then(
      ({ ok }) => ok,
      () => false,
    );
  for (const began = Date.now(); Date.now() < began + 90_000 && server.exitCode === null; await sleep(250)) {
    await put("backups");
    if (await put("backups/ready", "yes"))
      return { server, stop, access: { ...credentials, endpoint, region: "us-east-1" } };
  }
  await stop();
  throw new Error("SeaweedFS did not start.");
}
