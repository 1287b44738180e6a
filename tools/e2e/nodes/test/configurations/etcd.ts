import { type Configuration, flags, mainOfServer, peerList, recoverServer } from "../configuration.ts";
import type { Node } from "../node.ts";
import { until } from "../waiting.ts";

const call = (node: Node, path: string, body: object = {}) => node.json("client", `/v3/${path}`, { body });
const peerUrlOf = (node: Node): string => `http://${node.address("peer")}`;

async function findMember(node: Node, wanted: Node) {
  const { members } = await call(node, "cluster/member/list");
  return members.find(({ peerURLs }) => peerURLs?.includes(peerUrlOf(wanted)));
}

export const etcd: Configuration = {
  name: "etcd",
  main: mainOfServer("etcd"),
  start: (node) =>
    flags({
      name: node.name,
      "data-dir": node.directory,
      "listen-client-urls": `http://${node.address("client")}`,
      "listen-peer-urls": peerUrlOf(node),
      "initial-advertise-peer-urls": peerUrlOf(node),
      "initial-cluster": peerList(node, "http://"),
      "initial-cluster-state": node.joins ? "existing" : "new",
    }),
  recover: recoverServer,
  probePort: "client",
  metricsPort: "client",
  panels: ["etcd keys", "etcd leases", "etcd members"],
  write: (node, value) => call(node, "kv/put", { key: btoa(value), value: btoa(value) }),
  async read(node) {
    const { kvs = [] } = await call(node, "kv/range", { key: btoa("\0"), range_end: btoa("\0") });
    return kvs.map(({ value }) => atob(value));
  },
  async voters(node) {
    const { members } = await call(node, "cluster/member/list");
    return members.filter(({ isLearner }) => !isLearner).map(({ name }) => name);
  },
  isLeader: async (node) => /^etcd_server_is_leader 1$/m.test(await node.text("client", "/metrics")),
  // A change that has timed out may still take effect, so an operator reads the list before each attempt.
  async add(node, joining) {
    await until(`member add succeeds for ${joining.name}`, async () => {
      if (await findMember(node, joining)) return;
      await call(node, "cluster/member/add", { peerURLs: [peerUrlOf(joining)] });
    });
    joining.start();
  },
  remove: (node, leaving) =>
    until(`member remove succeeds for ${leaving.name}`, async () => {
      const member = await findMember(node, leaving);
      if (member) await call(node, "cluster/member/remove", { ID: member.ID });
    }),
};
