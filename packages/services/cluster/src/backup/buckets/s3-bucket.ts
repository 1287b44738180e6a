import { createHash, getFips } from "node:crypto";
import { sleep, systemClock } from "@coterie/node-kit";
import { type Bucket, RefusedError, UnreachableError } from "./bucket.ts";
import type { Credentials } from "./credentials.ts";

export interface S3Settings {
  readonly bucket: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
  /** Undefined for Amazon S3. */
  readonly endpoint: string | undefined;
  readonly region: string;
  readonly credentials: Credentials;
}

const entities: Readonly<Record<string, string>> = {
  amp: "&",
  lt: "<",
  gt: ">",
  quot: '"',
  apos: "'",
  "#34": '"',
  "#39": "'",
};

const textsOf = (xml: string, tag: string): string[] =>
  Array.from(xml.matchAll(new RegExp(`<${tag}>([^<]*)</${tag}>`, "g")), ([, text]) =>
    text!.replace(/&(#?\w+);/g, (all, name: string) => entities[name] ?? all),
  );

/** Errors with a status below 500 that pass by themselves. */
const passingStatuses: readonly number[] = [408, 409, 425, 429, 499];
const passingCodes = /^(?:RequestTimeout|SlowDown|BadDigest|IncompleteBody|RequestLimitExceeded)|Throttl/;

const advice: readonly (readonly [code: RegExp, text: string])[] = [
  [/^NoSuchBucket$/, "Create the bucket, or correct the URL."],
  [/^(?:InvalidAccessKeyId|SignatureDoesNotMatch|InvalidToken)$/, "Check the credentials."],
  [/^ExpiredToken$/, "Renew the credentials, or pass a function as the option credentials."],
  [/^AccessDenied$/, "The credentials must allow reading, writing, listing and deleting."],
  [/Redirect$|^AuthorizationHeaderMalformed$/, "Check the region (AWS_REGION)."],
  [/^RequestTimeTooSkewed$/, "Correct this machine's clock."],
  [
    /^Not ?Implemented$/,
    "The backup needs a server with conditional writes (If-None-Match) and ListObjectsV2.",
  ],
];

function errorOf(origin: string, { status, statusText }: Response, xml: string): Error {
  const [[code], [message]] = [textsOf(xml, "Code"), textsOf(xml, "Message")];
  const name = code ?? statusText;
  const [, hint] = advice.find(([pattern]) => pattern.test(name)) ?? [];
  const text = [`${origin} answers ${status} ${name}.`, message?.replace(/\b$/, "."), hint]
    .filter(Boolean)
    .join(" ");
  if (status === 501) return new RefusedError(text);
  if (status >= 500 || passingStatuses.includes(status) || passingCodes.test(name)) return new Error(text);
  // An answer without a code comes from a proxy, or from another kind of server.
  return code === undefined ? new UnreachableError(text) : new RefusedError(text);
}

const hashStepBytes = 2 ** 20;

/** More providers check MD5 than any other checksum. In FIPS mode, Node has no MD5. */
async function checksumOf(body: Uint8Array): Promise<Record<string, string>> {
  const [header, algorithm] = getFips() ? ["x-amz-checksum-sha256", "sha256"] : ["content-md5", "md5"];
  const hash = createHash(algorithm);
  for (let at = 0; at < body.length; at += hashStepBytes) {
    if (at > 0) await sleep(systemClock(), 0);
    hash.update(body.subarray(at, at + hashStepBytes));
  }
  return { [header]: hash.digest("base64") };
}

const signingKeysMax = 8;

/** A bucket of an S3-compatible server. Each object is one request with a known length, which all providers accept. */
export class S3Bucket implements Bucket {
  readonly url: string;
  readonly #settings: S3Settings;
  readonly #root: string;
  readonly #signingKeys: Map<string, ArrayBuffer> = new Map();

  constructor(settings: S3Settings) {
    const { bucket, prefix, region, endpoint } = settings;
    this.url = `s3://${bucket}/${prefix}`.slice(0, -1);
    this.#settings = settings;
    const amazon = `s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`;
    // Amazon's certificates do not cover the names of buckets with dots.
    this.#root =
      endpoint === undefined && !bucket.includes(".")
        ? `https://${bucket}.${amazon}`
        : `${endpoint?.replace(/\/+$/, "") ?? `https://${amazon}`}/${bucket}`;
  }

  /** Resolves with the body, or with undefined if the server reports the error `expected`. */
  async #send(
    path: string,
    request: { method: string; signal: AbortSignal; headers?: Record<string, string>; body?: Uint8Array },
    expected?: string,
  ): Promise<Buffer | undefined> {
    const { AwsV4Signer } = await import("aws4fetch");
    const { region, credentials } = this.#settings;
    const used = await credentials.get();
    const { accessKeyId, secretAccessKey, sessionToken } = used;
    if (this.#signingKeys.size > signingKeysMax) this.#signingKeys.clear();
    const { url, headers } = await new AwsV4Signer({
      ...{ url: `${this.#root}${path}`, method: request.method, headers: request.headers ?? {} },
      ...{ service: "s3", region, accessKeyId, secretAccessKey, cache: this.#signingKeys },
      ...(sessionToken && { sessionToken }),
    }).sign();
    const init = { ...request, headers, redirect: "manual" } as RequestInit;
    const response = await fetch(url, init).catch((error: Error) => {
      const { message, code } = (error.cause ?? error) as NodeJS.ErrnoException;
      throw new UnreachableError(`${url.origin} does not answer: ${message || code}.`);
    });
    const body = Buffer.from(await response.arrayBuffer());
    const xml = body.toString("utf8", 0, 4_096);
    if (response.ok) {
      // A proxy's page must count neither as a damaged object nor as a stored one.
      const isPage =
        /^\s*<(?:!doctype|html|\?xml|Error)/i.test(xml) ||
        /html|json/.test(response.headers.get("content-type") ?? "");
      if (isPage && body.length > 0 && path.startsWith("/")) throw this.#oddAnswer();
      return body;
    }
    if (expected !== undefined && [...textsOf(xml, "Code"), String(response.status)].includes(expected))
      return undefined;
    if ([400, 401, 403].includes(response.status)) credentials.forget(used);
    throw errorOf(url.origin, response, xml);
  }

  #oddAnswer(): Error {
    return new UnreachableError(
      `${this.#root} does not answer like an S3 server. Check the endpoint (AWS_ENDPOINT_URL) and any proxy.`,
    );
  }

  #pathOf(name: string): string {
    return `/${this.#settings.prefix}${name}`;
  }

  async create(name: string, body: Uint8Array, signal: AbortSignal): Promise<boolean> {
    const headers = {
      "if-none-match": "*",
      "content-type": "application/octet-stream",
      ...(await checksumOf(body)),
    };
    return (
      (await this.#send(this.#pathOf(name), { method: "PUT", headers, body, signal }, "412")) !== undefined
    );
  }

  read(name: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#send(this.#pathOf(name), { method: "GET", signal }, "NoSuchKey");
  }

  async list(folder: string, after: string, signal: AbortSignal): Promise<readonly string[]> {
    const { prefix } = this.#settings;
    let next = after === "" ? "" : `&start-after=${encodeURIComponent(prefix + after)}`;
    for (;;) {
      const path = `?list-type=2&prefix=${encodeURIComponent(prefix + folder)}${next}`;
      const xml = String(await this.#send(path, { method: "GET", signal }));
      if (!/<\/ListBucketResult>|<ListBucketResult[^>]*\/>/.test(xml)) throw this.#oddAnswer();
      const keys = textsOf(xml, "Key");
      if (!keys.every((key) => key.startsWith(prefix + folder))) throw this.#oddAnswer();
      if (keys.length > 0) return keys.map((key) => key.slice(prefix.length));
      // A page may be empty although more names follow.
      const [token] = textsOf(xml, "NextContinuationToken");
      if (!token && /<IsTruncated>true|<Contents>|<CommonPrefixes>/.test(xml)) throw this.#oddAnswer();
      if (!token) return [];
      next = `&continuation-token=${encodeURIComponent(token)}`;
    }
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#send(this.#pathOf(name), { method: "DELETE", signal }, "NoSuchKey");
  }
}
