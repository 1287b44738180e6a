import type { ClusterStatus, ClusterVersionStatus } from "@coterie/cluster";
import { splitList } from "@coterie/options";
import { printable } from "@coterie/options/internal";
import type { ListedProblem } from "@coterie/service-kit/internal/node";
import { askGateway, type GatewayOptions, gatewaysOf } from "../../client/gateway.ts";
import { note, sayResult } from "../../terminal.ts";
import { table } from "../table.ts";

const healthOf = (options: GatewayOptions): Promise<ClusterStatus> =>
  askGateway(options, { method: "GET", path: ["health"] });

/** For commands that concern each of the given nodes. Throws `SettingsError`. */
function eachOf({ url }: GatewayOptions): GatewayOptions[] {
  gatewaysOf(url);
  return splitList(url).map((one) => ({ url: one }));
}

export async function ready(
  options: GatewayOptions & { readonly allVoters?: boolean; readonly timeout?: number },
): Promise<void> {
  const request = {
    method: "GET",
    path: ["ready"],
    query: { allVoters: options.allVoters },
    retryMs: options.timeout ?? 120_000,
  };
  for (const node of eachOf(options)) {
    const answer = await askGateway<{ id: string }>(node, request);
    sayResult(options.json, answer, `${answer.id} is ready`);
  }
}

export async function problems(options: GatewayOptions): Promise<void> {
  const status = await askGateway<ClusterStatus & { readonly attention: readonly ListedProblem[] }>(options, {
    method: "GET",
    path: ["problems"],
  });
  const { members, attention } = status;
  const lines = attention.map(({ text }) => printable(text));
  sayResult(options.json, status, lines.join("\n") || `${status.id} knows of no problem`);
  // This is only a remark, because a cluster may be meant to have one node.
  const voters = members.filter(({ votes }) => votes);
  if (voters.length === 1)
    note(`${voters[0]!.id} is the only voter, so the cluster stops if that node fails`);
  // It may also be meant to have two.
  if (attention.some(({ kind }) => kind !== "few-voters")) process.exitCode = 1;
}

export async function showQuota(options: GatewayOptions): Promise<void> {
  const { quotas = [] } = await healthOf(options);
  const mib = (bytes: number): string => (bytes / 2 ** 20).toFixed(1);
  const rows = quotas.map(({ service, usedBytes, bytesMax }) => [service, mib(usedBytes), mib(bytesMax)]);
  sayResult(options.json, quotas, table(["service", "used (MiB)", "limit (MiB)"], rows));
  for (const { warning } of quotas) if (warning) note(warning);
}

export async function setQuota(
  service: string,
  bytes: number | "auto",
  options: GatewayOptions,
): Promise<void> {
  await askGateway(options, {
    method: "PUT",
    path: ["quota", service],
    query: bytes === "auto" ? {} : { bytes },
  });
  sayResult(options.json, { service, bytes }, "set");
}

export async function transfer(
  options: GatewayOptions & { readonly to?: string; readonly group?: string },
): Promise<void> {
  const query = { to: options.to, group: options.group };
  await askGateway(options, { method: "POST", path: ["leaders"], query, isOnce: true, isSlow: true });
  sayResult(options.json, { transferred: true }, "transferred");
}

export async function raiseVersion(options: GatewayOptions): Promise<void> {
  const request = { method: "POST", path: ["cluster-version"], isOnce: true, isSlow: true };
  const answer = await askGateway<ClusterVersionStatus>(options, request);
  sayResult(options.json, answer, answer.text);
}

export async function verifyData(options: GatewayOptions): Promise<void> {
  const request = { method: "POST", path: ["verification"], isOnce: true, isSlow: true };
  for (const node of eachOf(options)) {
    const answer = await askGateway<{ id: string; findings: readonly string[] }>(node, request);
    sayResult(options.json, answer, answer.findings.join("\n") || `${answer.id} has found no new damage`);
    if (answer.findings.length > 0) process.exitCode = 1;
  }
}
