import { readFileSync } from "node:fs";
import { etcdVersionOf, leaderOf, type Member, startCluster } from "../cluster.ts";
import { versionIn } from "../programs.ts";
import type { Testbed } from "../testbed.ts";
import { type ApiObject, ControlPlane, type List, namespace, program } from "./control-plane.ts";
import { Watch } from "./watch.ts";

interface Pod extends ApiObject {
  readonly spec: { readonly nodeName?: string; readonly containers: readonly { readonly image: string }[] };
  readonly status: { readonly phase: string };
}

const killEveryMs = 20_000;
/** Keeps the watches of idle resources ahead of the compaction. */
const progressAsInKubeadm = "--watch-progress-notify-interval=5s";
const core = `/api/v1/namespaces/${namespace}`;
const apps = `/apis/apps/v1/namespaces/${namespace}`;

const capacity = { cpu: "8", memory: "8Gi", pods: "110" };
const fixtures = [
  { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
  { apiVersion: "v1", kind: "Node", metadata: { name: "node" }, status: { capacity, allocatable: capacity } },
  { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "counter" } },
  {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "web" },
    spec: {
      replicas: 5,
      revisionHistoryLimit: 1,
      selector: { matchLabels: { app: "web" } },
      template: {
        metadata: { labels: { app: "web" } },
        spec: { containers: [{ name: "web", image: "web:0" }] },
      },
    },
  },
];

/** Does a kubelet's part without containers: reports scheduled Pods as ready, and confirms deletions. */
async function actAsKubelet(testbed: Testbed, plane: ControlPlane, pods: Watch<Pod>): Promise<void> {
  const running = { status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] } };
  for (;;) {
    for (const { metadata, spec, status } of [...pods.objects.values()]) {
      const path = `${core}/pods/${metadata.name}`;
      try {
        if (metadata.deletionTimestamp) await plane.text("DELETE", path, { gracePeriodSeconds: 0 });
        else if (spec.nodeName && status.phase === "Pending")
          await plane.text("PATCH", `${path}/status`, running);
      } catch {
        // The Pod is deleted already, or the next pass tries again.
      }
    }
    await testbed.sleep(300);
  }
}

/** Kills the leader, then a follower, and so on. Each member starts again after five seconds. */
async function killMembers(testbed: Testbed, members: readonly Member[], kills: number): Promise<void> {
  const start = performance.now();
  for (let kill = 0; kill < kills; kill++) {
    await testbed.sleep(Math.max(0, start + (kill + 0.5) * killEveryMs - performance.now()));
    const leader = await leaderOf(testbed, "etcd", members);
    const victim = kill % 2 === 0 ? leader : members.find((member) => member !== leader)!;
    await victim.kill();
    await testbed.sleep(5_000);
    await victim.start();
  }
}

/** A list must show the write before it. From etcd 3.4.31 on, the API server relies on progress notifications for that. */
async function listAfterWrites(
  testbed: Testbed,
  plane: ControlPlane,
  isDone: () => boolean,
): Promise<number> {
  let count = 0;
  for (; !isDone(); count++) {
    const written = await testbed.until("a ConfigMap is written", () =>
      plane.json<ApiObject>("PATCH", `${core}/configmaps/counter`, { data: { count: `${count}` } }),
    );
    const { items } = await testbed.until("ConfigMaps are listed", () =>
      plane.json<List>("GET", `${core}/configmaps`),
    );
    const [wanted, listed] = [written, items[0]].map((object) => object?.metadata.resourceVersion);
    if (listed !== wanted) throw new Error(`a list shows revision ${listed} after the write of ${wanted}`);
    await testbed.sleep(200);
  }
  return count;
}

async function awaitPods(
  testbed: Testbed,
  plane: ControlPlane,
  pods: Watch<Pod>,
  count: number,
  image: string,
): Promise<void> {
  const isWanted = ({ spec, status }: Pod) =>
    status.phase === "Running" && spec.containers[0]?.image === image;
  await testbed.until(
    `exactly ${count} Pods run ${image}`,
    () => pods.objects.size === count && pods.objects.values().every(isWanted),
  );
  await plane.kubectl("rollout", "status", "deployment/web");
  testbed.note(`${count} Pods run ${image}`);
}

/** The number of consistent lists that the API server has served from its cache. */
async function listsFromCache(plane: ControlPlane): Promise<number> {
  const lines = (await plane.text("GET", "/metrics")).split("\n");
  return lines
    .filter((line) =>
      /^apiserver_watch_cache_consistent_read_total\{fallback="false".*"configmaps".*success="true"/.test(
        line,
      ),
    )
    .reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

/** How often etcd has ended a watch of the API server during an election. The API server then lists that resource again. */
function leaderlessWatches(testbed: Testbed): number {
  const log = readFileSync(testbed.path("kube-apiserver.log"), "utf8");
  return log.match(/watch chan error.*no leader/g)?.length ?? 0;
}

export async function kubernetes(testbed: Testbed): Promise<string> {
  for (const name of ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"])
    program(name);
  testbed.versions.push(
    `Kubernetes ${versionIn(await testbed.run(program("kube-apiserver"), ["--version"]))}`,
  );
  const members = await startCluster(testbed, "etcd", () => [progressAsInKubeadm]);
  testbed.versions.push(
    `@coterie/etcd as ${await etcdVersionOf(testbed, await leaderOf(testbed, "etcd", members))}`,
  );
  const plane = await ControlPlane.start(testbed, members);

  const pods = new Watch<Pod>(plane, "Pod", `${core}/pods`);
  const watches = [
    pods,
    new Watch(plane, "ReplicaSet", `${apps}/replicasets`),
    new Watch(plane, "Deployment", `${apps}/deployments`),
    new Watch(plane, "ConfigMap", `${core}/configmaps`),
  ];
  for (const watch of watches) await watch.start(testbed);
  void testbed.background(actAsKubelet(testbed, plane, pods));
  await plane.kubectl(
    "apply",
    "--validate=false",
    "-f",
    testbed.write("fixtures.json", { apiVersion: "v1", kind: "List", items: fixtures }),
  );

  const kills = Math.max(1, Math.round((testbed.settings.seconds * 1000) / killEveryMs));
  let isDone = false;
  const killing = testbed.background(
    killMembers(testbed, members, kills).then(() => {
      isDone = true;
    }),
  );
  const listing = testbed.background(listAfterWrites(testbed, plane, () => isDone));
  await awaitPods(testbed, plane, pods, 5, "web:0");
  let rollouts = 0;
  do {
    const replicas = rollouts % 2 === 0 ? 20 : 8;
    await plane.kubectl("scale", "deployment/web", `--replicas=${replicas}`);
    await awaitPods(testbed, plane, pods, replicas, `web:${rollouts}`);
    rollouts++;
    await plane.kubectl("set", "image", "deployment/web", `web=web:${rollouts}`);
    await awaitPods(testbed, plane, pods, replicas, `web:${rollouts}`);
  } while (!isDone);
  const [lists] = await Promise.all([listing, killing]);

  let writes = 0;
  for (const watch of watches)
    writes += await testbed.until(`the watch of ${watch.kind}s is complete`, () =>
      watch.verify(plane.acknowledgedWrites()),
    );
  const events = watches.reduce((sum, watch) => sum + watch.events, 0);
  return (
    `${rollouts} scalings and rollouts through ${kills} kills; ${events} events in order, with all ${writes} writes of the audit log; ` +
    `${lists} lists showed the write before them (${await listsFromCache(plane)} lists came from the cache); ` +
    `${leaderlessWatches(testbed)} watches of other resources ended with "no leader"`
  );
}
