import { setTimeout as sleep } from "node:timers/promises";
import { plainValue, splitList } from "@coterie/host";
import { RequestRefusedError, SettingsError } from "../errors.ts";
import { authorization, bodyOf, type ErrorBody } from "./http.ts";

export interface GatewayOptions {
  /** The addresses of gateways, separated by commas. */
  readonly url: string;
  readonly json?: boolean;
}

interface GatewayRequest {
  readonly method: string;
  /** The segments that follow `/coterie/v1`. */
  readonly path: readonly (string | number)[];
  readonly query?: Readonly<Record<string, string | number | undefined>>;
  readonly body?: string | Uint8Array<ArrayBuffer> | undefined;
  /** Whether the request must not be sent again after it may have had an effect. */
  readonly isOnce?: boolean;
}

/** Longer than the election of a new leader, or the restart of a node. */
const retryMs = 10_000;
const pauseMs = 250;
const answerMs = 10_000;

function gatewaysOf(text: string): URL[] {
  const urls = splitList(text).map((one) =>
    URL.parse(one.includes("://") ? one.replace(/^ws/, "http") : `http://${one}`),
  );
  if (
    urls.length > 0 &&
    urls.every((url) => url && /^https?:$/.test(url.protocol) && !url.username && !url.password)
  )
    return urls as URL[];
  throw new SettingsError(
    "--url (COTERIE_URL) must be an address such as http://coterie:7200. Put a token into COTERIE_TOKEN.",
  );
}

/** `coterie lock` may have put a fencing token into the variable. No access token is a number with fewer than 16 digits. */
export function accessTokenVariable(): string | undefined {
  const text = plainValue(process.env.COTERIE_TOKEN ?? "");
  return /^\d{0,15}$/.test(text) || text === process.env.COTERIE_FENCING_TOKEN ? undefined : text;
}

function tokenOf(text: string): string {
  if (/^[!-~]*$/.test(text)) return text;
  throw new SettingsError("COTERIE_TOKEN must be the text of one token, without spaces.");
}

/** Sends a request to the routes of a gateway, and to the next gateway while none can serve it. Throws `RequestRefusedError`. */
export async function askGateway<Answer>(
  { url: given }: GatewayOptions,
  request: GatewayRequest,
): Promise<Answer> {
  const { method, path, query = {}, body = null, isOnce = false } = request;
  const gateways = gatewaysOf(given);
  const headers = {
    ...authorization(tokenOf(accessTokenVariable() ?? "")),
    "content-type": "application/json",
  };
  let giveUpAt: number | undefined;
  let mayHaveHappened = false;
  for (let tries = 0; ; tries++) {
    const url = new URL(gateways[tries % gateways.length]!);
    url.pathname = `${url.pathname.replace(/\/+$/, "")}/coterie/v1/${path.map(encodeURIComponent).join("/")}`;
    for (const [name, value] of Object.entries(query))
      if (value !== undefined) url.searchParams.set(name, String(value));
    const signal = AbortSignal.timeout(answerMs + Number(query.waitMs ?? 0));
    const outcome = await send<Answer>(url, { method, headers, body, signal, redirect: "manual" });
    if (!("problem" in outcome)) return outcome.answer;
    mayHaveHappened ||= outcome.mayHaveHappened && method !== "GET";
    giveUpAt ??= performance.now() + retryMs;
    if ((isOnce && mayHaveHappened) || performance.now() >= giveUpAt) {
      const effect = mayHaveHappened ? " The request may have taken effect." : "";
      throw new RequestRefusedError(503, "STORE_UNAVAILABLE", outcome.problem + effect);
    }
    if (tries === gateways.length - 1) console.error(`coterie: ${outcome.problem} Retrying.`);
    if (tries >= gateways.length - 1) await sleep(pauseMs);
  }
}

/** Resolves with a `problem` if another try may succeed. */
async function send<Answer>(
  url: URL,
  init: RequestInit,
): Promise<{ answer: Answer } | { problem: string; mayHaveHappened: boolean }> {
  let response: Response;
  let body: ErrorBody | undefined;
  try {
    response = await fetch(url, init);
    body = await bodyOf(response);
  } catch (error) {
    const { code, message } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
    const problem = `${url.origin} does not answer (${message || code}). Start coterie serve, or give its address with --url.`;
    return { problem, mayHaveHappened: !["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN"].includes(code ?? "") };
  }
  const { status } = response;
  if (status === 204 || (response.ok && typeof body === "object")) return { answer: body as Answer };
  const {
    code = "NOT_COTERIE",
    mayHaveHappened = status !== 429,
    message,
  } = (typeof body?.error === "object" && body.error) || {};
  const problem =
    message ??
    `${url.origin} does not answer like a gateway (status ${status}). Give the address of coterie serve with --url.`;
  if ([429, 502, 503, 504].includes(status)) return { problem, mayHaveHappened };
  throw new RequestRefusedError(status, code, problem);
}
