// Applies each manifest of the repository to an API server, in a namespace with the restricted level of Pod Security.
import { type ContainerFile, manifestFiles } from "@coterie/deploy/files";
import { startCluster } from "../cluster.ts";
import { versionIn } from "../programs.ts";
import type { Testbed } from "../testbed.ts";
import { type ApiObject, ControlPlane, type List, program } from "./control-plane.ts";

interface Applied extends ApiObject {
  readonly spec?: { readonly replicas?: number; readonly selector?: Readonly<Record<string, string>> };
}

/** `enforce` refuses only pods. `warn` also reports their templates. */
const labels = {
  "pod-security.kubernetes.io/enforce": "restricted",
  "pod-security.kubernetes.io/warn": "restricted",
};

/** The API server knows KEDA's objects only where KEDA is installed. */
const needsKeda = ({ text }: ContainerFile): boolean => !/^apiVersion: (?!keda\.sh\/)/m.test(text);

/** Resolves with the number of pods that the controllers have created. */
async function apply(
  testbed: Testbed,
  plane: ControlPlane,
  namespace: string,
  text: string,
): Promise<number> {
  await plane.text("POST", "/api/v1/namespaces", { metadata: { name: namespace, labels } });
  const file = testbed.write(`${namespace}.yaml`, text);
  const flags = ["--validate=strict", "--warnings-as-errors", "--output=json", `--namespace=${namespace}`];
  const result = JSON.parse(await plane.kubectlOnce("apply", ...flags, "-f", file)) as
    | Applied
    | List<Applied>;
  const objects = "items" in result ? result.items : [result];
  const countPods = async (selector: object = {}) => {
    const query = new URLSearchParams({
      labelSelector: Object.entries(selector)
        .map((pair) => pair.join("="))
        .join(),
    });
    return (await plane.json<List>("GET", `/api/v1/namespaces/${namespace}/pods?${query}`)).items.length;
  };
  // No pod becomes ready here, so this also shows that no member waits for the one before it.
  const pods = objects.reduce((sum, { spec }) => sum + (spec?.replicas ?? 0), 0);
  await testbed.until(`${pods} pods are admitted`, async () => (await countPods()) === pods);
  for (const { kind, metadata, spec } of objects)
    if (kind === "Service" && (await countPods(spec?.selector)) === 0)
      throw new Error(`the Service ${metadata.name} selects no pod`);
  return pods;
}

/** Shows that the API server checks what this scenario relies on. */
async function expectRefusals(testbed: Testbed, plane: ControlPlane, text: string): Promise<void> {
  const mistakes = {
    "unknown field": text.replace("readinessProbe:", "readynessProbe:"),
    "violate PodSecurity": text.replace("runAsNonRoot: true", "runAsNonRoot: false"),
  };
  for (const [i, [reason, wrong]] of Object.entries(mistakes).entries()) {
    const outcome = await apply(testbed, plane, `mistake-${i}`, wrong).then(() => "success", String);
    if (!outcome.includes(reason))
      throw new Error(`expected "${reason}" for a wrong manifest, but got ${outcome}`);
  }
}

export async function manifests(testbed: Testbed): Promise<string> {
  testbed.versions.push(
    `Kubernetes ${versionIn(await testbed.run(program("kube-apiserver"), ["--version"]))}`,
  );
  const plane = await ControlPlane.start(testbed, await startCluster(testbed, "etcd"));
  const files = manifestFiles.filter((file) => !needsKeda(file));
  const faults: string[] = [];
  let pods = 0;
  for (const [i, { path, text }] of files.entries()) {
    testbed.note(`applying ${path}`);
    try {
      pods += await apply(testbed, plane, `manifest-${i}`, text);
    } catch (error) {
      faults.push(`${path}: ${(error as Error).message}`);
    }
  }
  if (faults.length > 0) throw new Error(faults.join("\n"));
  await expectRefusals(testbed, plane, files[0]!.text);
  const skipped = manifestFiles.filter(needsKeda).map(({ path }) => path);
  return `${files.length} files applied, ${pods} pods admitted as restricted; ${skipped.length} skipped without KEDA: ${skipped.join(", ")}`;
}
