import {
  bodyOf,
  ClusterUnreachableError,
  type ErrorBody,
  RequestRefusedError,
} from "@coterie/server/internal";

/**
 * Asks a running `coterie start` to inject or remove a fault, such as `["cut", "n1", "n2"]`. `page` is the address that
 * `coterie start` has printed. Throws `ClusterUnreachableError` and `RequestRefusedError`.
 */
export async function requestFault(page: string, words: readonly string[]): Promise<void> {
  const address = URL.parse(page);
  if (address === null)
    throw new RequestRefusedError(400, "MALFORMED_URL", `${page} is not http://HOST:PORT.`);
  const token = address.searchParams.get("token");
  const url = new URL(`/lab/${words.map(encodeURIComponent).join("/")}`, address);
  const headers: Record<string, string> = token === null ? {} : { authorization: `Bearer ${token}` };
  const answer = await fetch(url, { method: "POST", headers }).catch((error: Error) => {
    throw new ClusterUnreachableError(
      `There is no answer from ${address.origin}: is coterie start running? It prints the address of its page; give that with --page.`,
      { cause: error },
    );
  });
  const body = await bodyOf<ErrorBody & { readonly done?: boolean }>(answer);
  if (answer.ok && body?.done === true) return;
  const { code, message } = body?.error ?? {};
  if (code !== undefined && code !== "ROUTE_UNKNOWN")
    throw new RequestRefusedError(answer.status, code, message ?? code);
  throw new RequestRefusedError(
    answer.status,
    "NOT_A_LAB",
    `Only the page of coterie start injects faults, and ${address.origin} is not one: give its address with --page, or stop a node of another cluster with your process manager.`,
  );
}
