import { generateKeyPairSync, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import { freePorts } from "@coterie/test-support";
import type { Member } from "../cluster.ts";
import { fromCondaForge, requireProgram } from "../programs.ts";
import type { Testbed } from "../testbed.ts";

export interface ApiObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly deletionTimestamp?: string;
  };
}

export interface List<Item = ApiObject> {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly Item[];
}

export const namespace = "shop";

export const program = (name: string): string =>
  requireProgram(name, fromCondaForge("kubernetes-server=1.34 kubernetes-client=1.34"));

/** The API server logs the response to each write. That record does not depend on any watch. */
const auditPolicy = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  omitStages: ["RequestReceived"],
  omitManagedFields: true,
  rules: [
    { level: "RequestResponse", namespaces: [namespace], verbs: ["create", "update", "patch", "delete"] },
  ],
};

/** The API server, the controller manager and the scheduler, and a client for them. */
export class ControlPlane {
  readonly #testbed: Testbed;
  readonly #port: number;
  readonly #token = randomUUID();

  private constructor(testbed: Testbed, port: number) {
    this.#testbed = testbed;
    this.#port = port;
  }

  static async start(testbed: Testbed, etcd: readonly Member[]): Promise<ControlPlane> {
    const plane = new ControlPlane(testbed, (await freePorts(1))[0]!);
    plane.#startApiServer(etcd);
    await testbed.until("the API server is ready", () => plane.text("GET", "/readyz"));
    testbed.note("the API server is ready");
    // Both programs elect a leader through etcd, and exit if they cannot renew its lease.
    const shared = [
      `--kubeconfig=${plane.#writeKubeconfig()}`,
      "--secure-port=0",
      "--leader-elect-lease-duration=60s",
      "--leader-elect-renew-deadline=45s",
    ];
    const controllers = "--controllers=deployment,replicaset,statefulset,garbagecollector,serviceaccount";
    testbed.start("kube-controller-manager", program("kube-controller-manager"), [...shared, controllers]);
    testbed.start("kube-scheduler", program("kube-scheduler"), shared);
    return plane;
  }

  #startApiServer(etcd: readonly Member[]): void {
    const testbed = this.#testbed;
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const key = testbed.write("accounts.key", privateKey.export({ type: "pkcs1", format: "pem" }).toString());
    testbed.start("kube-apiserver", program("kube-apiserver"), [
      `--etcd-servers=${etcd.map(({ address }) => `http://${address}`).join()}`,
      // The default of five minutes would never compact in a short run.
      "--etcd-compaction-interval=30s",
      "--bind-address=127.0.0.1",
      "--advertise-address=127.0.0.1",
      "--endpoint-reconciler-type=none",
      `--secure-port=${this.#port}`,
      `--cert-dir=${testbed.path("certificates")}`,
      `--token-auth-file=${testbed.write("tokens.csv", `${this.#token},admin,admin,system:masters\n`)}`,
      "--authorization-mode=RBAC",
      `--service-account-key-file=${key}`,
      `--service-account-signing-key-file=${key}`,
      "--service-account-issuer=https://127.0.0.1",
      "--service-cluster-ip-range=10.96.0.0/24",
      // No kubelet runs, so a new node would keep the taint "not ready".
      "--disable-admission-plugins=TaintNodesByCondition",
      `--audit-policy-file=${testbed.write("audit-policy.json", auditPolicy)}`,
      `--audit-log-path=${testbed.path("audit.jsonl")}`,
      "--audit-log-maxsize=10000",
    ]);
  }

  get #certificate(): string {
    return this.#testbed.path("certificates", "apiserver.crt");
  }

  #writeKubeconfig(): string {
    const cluster = { server: `https://127.0.0.1:${this.#port}`, "certificate-authority": this.#certificate };
    return this.#testbed.write("kubeconfig", {
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name: "test", cluster }],
      users: [{ name: "admin", user: { token: this.#token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "admin", namespace } }],
      "current-context": "test",
    });
  }

  /** Runs kubectl until it succeeds. A write may fail while etcd elects a leader, so commands must be idempotent. */
  kubectl(...args: string[]): Promise<string> {
    return this.#testbed.until(`kubectl ${args.join(" ")} succeeds`, () => this.kubectlOnce(...args));
  }

  kubectlOnce(...args: string[]): Promise<string> {
    return this.#testbed.run(program("kubectl"), [
      `--kubeconfig=${this.#testbed.path("kubeconfig")}`,
      ...args,
    ]);
  }

  open(method: string, path: string, signal: AbortSignal, body?: object): Promise<IncomingMessage> {
    const payload = body === undefined ? "" : JSON.stringify(body);
    const headers = {
      authorization: `Bearer ${this.#token}`,
      "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
      "content-length": Buffer.byteLength(payload),
    };
    const target = { host: "127.0.0.1", port: this.#port, ca: readFileSync(this.#certificate) };
    return new Promise((resolve, reject) => {
      request({ ...target, method, path, headers, signal }, resolve)
        .on("error", reject)
        .end(payload);
    });
  }

  async text(method: string, path: string, body?: object): Promise<string> {
    const response = await this.open(method, path, this.#testbed.deadline(), body);
    const content = await text(response);
    if (response.statusCode! >= 300)
      throw new Error(`${method} ${path}: ${response.statusCode} ${content.slice(0, 300)}`);
    return content;
  }

  async json<Result>(method: string, path: string, body?: object): Promise<Result> {
    return JSON.parse(await this.text(method, path, body)) as Result;
  }

  /** The objects that the API server has returned for successful writes, from its audit log. */
  acknowledgedWrites(): ApiObject[] {
    const lines = readFileSync(this.#testbed.path("audit.jsonl"), "utf8").split("\n").slice(0, -1);
    return lines
      .map((line) => JSON.parse(line) as { responseStatus: { code: number }; responseObject?: ApiObject })
      .flatMap(({ responseStatus, responseObject }) =>
        responseStatus.code < 300 && responseObject ? [responseObject] : [],
      );
  }
}
