import { readFileSync } from "node:fs";
import { plainValue, splitList } from "@coterie/options";
import { SettingsError } from "../errors.ts";
import { commandName, note } from "../terminal.ts";
import { bodyOf, foreignResponse, gatewayPath, isGateway } from "./http.ts";
import { type ClientOptions, Requester } from "./requester.ts";

export interface GatewayOptions {
  /** The addresses of gateways, separated by commas. */
  readonly url: string;
  readonly json?: boolean;
}

interface GatewayRequest {
  readonly method: string;
  /** The segments that follow `/coterie/v1`. */
  readonly path: readonly (string | number)[];
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly body?: string | Uint8Array<ArrayBuffer> | undefined;
  /** Whether the request must not be sent again after it may have had an effect. */
  readonly isOnce?: boolean;
  /** Whether the node may take minutes, instead of five seconds. */
  readonly isSlow?: boolean;
  /** How long to try again after the first failure. Default: 10,000. */
  readonly retryMs?: number;
}

/** The addresses of the gateways' routes. Throws `SettingsError`. */
export function gatewaysOf(text: string): string[] {
  const urls = splitList(text).map((one) =>
    URL.parse(one.includes("://") ? one.replace(/^ws/, "http") : `http://${one}`),
  );
  if (
    urls.length > 0 &&
    urls.every((url) => url && /^https?:$/.test(url.protocol) && !url.username && !url.password)
  )
    return urls.map((url) => url!.origin + url!.pathname.replace(/\/+$/, "") + gatewayPath);
  throw new SettingsError(
    "--url (COTERIE_URL) must be an address such as http://coterie:7200. Put a token into COTERIE_TOKEN.",
  );
}

/** The token of `COTERIE_TOKEN` or `COTERIE_TOKEN_FILE`. Throws `SettingsError`, and the errors of the file. */
export function gatewayToken(): string | undefined {
  const file = plainValue(process.env.COTERIE_TOKEN_FILE ?? "");
  const variable = plainValue(process.env.COTERIE_TOKEN ?? "");
  const text = variable || (file ? readFileSync(file, "utf8").trim() : undefined);
  if (text === undefined || /^[!-~]+$/.test(text)) return text;
  const source = variable ? "COTERIE_TOKEN must be" : `${file} must have`;
  throw new SettingsError(`${source} the text of one token, without spaces.`);
}

/** Options for clients that print why a command is waiting. */
export function explainWaiting(nodes: readonly string[]): ClientOptions {
  const name = commandName();
  const advice = nodes.some(isGateway)
    ? `Start ${name} serve, or give its address with --url`
    : name === "coterie"
      ? "Start one with coterie start, or give its address with --nodes, or with --url for coterie serve"
      : "Check --nodes";
  return {
    ...(nodes.some(isGateway) && { retryMs: 250 }),
    onWaiting: (why, hasAnswered) =>
      note(`${why.replace(/\.$/, "")}. Retrying${hasAnswered ? "." : `: is the cluster running? ${advice}`}`),
  };
}

/** Calls a route that only gateways have. Throws `RequestRefusedError` and `ClusterUnreachableError`. */
export async function askGateway<Answer>({ url }: GatewayOptions, request: GatewayRequest): Promise<Answer> {
  const { method, path, query = {}, body = null, isOnce = false, isSlow = false } = request;
  // `fetch` would resolve these as relative paths, and call another route.
  if (path.some((name) => /^\.{0,2}$/.test(String(name))))
    throw new SettingsError("A name cannot be empty, . or ..");
  const nodes = gatewaysOf(url);
  const requester = new Requester(nodes, {
    ...explainWaiting(nodes),
    token: gatewayToken(),
    timeoutMs: request.retryMs ?? 10_000,
    attemptMs: isSlow ? 290_000 : 10_000,
    waitMs: Number(query.waitMs ?? 0),
  });
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined) search.set(name, String(value));
  const route = `/${path.map(encodeURIComponent).join("/")}${search.size > 0 ? `?${search}` : ""}`;
  const headers = { "content-type": "application/json" };
  const response = await requester.call(route, { method, headers, body }, !isOnce);
  const answer = await bodyOf<Answer>(response);
  if (response.status === 204 || typeof answer === "object") return answer as Answer;
  throw foreignResponse(response);
}
