import { execFile, spawnSync } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { RunningNode } from "@coterie/service-kit/internal/node";
import * as wire from "../../src/gen/etcd.ts";
import { Client } from "../../src/run/client.ts";
import { configurationOf } from "../../src/run/flags.ts";
import { layout, startMember } from "../../src/run/member.ts";

export const hasEtcdctl = spawnSync("etcdctl", ["version"]).status === 0;
export const etcdctl = async (...args) => (await promisify(execFile)("etcdctl", args)).stdout;

const codecs = { ...wire };
const messages = {
  "KV/Put": ["PutRequest", "PutResponse"],
  "KV/Range": ["RangeRequest", "RangeResponse"],
  "KV/DeleteRange": ["DeleteRangeRequest", "DeleteRangeResponse"],
  "Lease/LeaseGrant": ["LeaseGrantRequest", "LeaseGrantResponse"],
  "Lease/LeaseRevoke": ["LeaseRequest", "Acknowledged"],
  "Cluster/MemberAdd": ["MemberAddRequest", "MemberAddResponse"],
  "Cluster/MemberList": ["MemberListRequest", "MemberListResponse"],
  "Cluster/MemberPromote": ["MemberRequest", "MemberListResponse"],
  "Cluster/MemberRemove": ["MemberRequest", "MemberListResponse"],
  "Cluster/MemberUpdate": ["MemberUpdateRequest", "MemberListResponse"],
  "Maintenance/Alarm": ["AlarmRequest", "AlarmResponse"],
  "Maintenance/MoveLeader": ["MemberRequest", "Acknowledged"],
  "Maintenance/Status": ["Empty", "StatusResponse"],
  "Auth/Authenticate": ["AuthenticateRequest", "AuthenticateResponse"],
};

/** Calls of etcd's API at an address. */
export function connect(address) {
  const client = new Client(`http://${address}`);
  const call = (path, request) => client.call(path, ...messages[path].map((name) => codecs[name]), request);
  return {
    client,
    call,
    put: (key, value = "", lease = "0") =>
      call("KV/Put", { key: Buffer.from(key), value: Buffer.from(value), lease }),
    all: () => call("KV/Range", { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) }),
    login: async (name, password) =>
      client.useToken((await call("Auth/Authenticate", { name, password })).token),
    [Symbol.dispose]: () => client[Symbol.dispose](),
  };
}

/** Starts servers in this process from command lines. They end with the test. */
export async function servers(t) {
  const folder = await mkdtemp(join(tmpdir(), "coterie-etcd-"));
  const running = [];
  t.teardown(async () => {
    for (const server of running) await server.stop();
    await rm(folder, { recursive: true, force: true });
  });
  const start = async (name, line = "", variables = {}) => {
    const usual = `--name=${name} --data-dir=${join(folder, name)} --listen-client-urls=http://127.0.0.1:0`;
    const configuration = configurationOf(`${usual} ${line}`.trim().split(/\s+/), variables);
    let node = null;
    const member = await startMember(configuration, async (host, openParts) => {
      node = await RunningNode.start({ ...layout, host, command: "coterie-etcd" }, openParts);
    });
    const calls = connect(member.address.replace("0.0.0.0", "127.0.0.1"));
    const stop = async () => {
      calls[Symbol.dispose]();
      await node[Symbol.asyncDispose]();
    };
    running.push({ stop });
    return { ...calls, ...member, stop };
  };
  return { folder, start };
}

/** Repeats until `act` returns a true value. */
export async function until(act) {
  for (let tries = 0; ; tries++, await sleep(50)) {
    const result = await act().catch((error) => (tries < 400 ? false : Promise.reject(error)));
    if (result) return result;
    if (tries >= 400) throw new Error(`never true: ${act}`);
  }
}
