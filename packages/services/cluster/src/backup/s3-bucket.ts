import type { Bucket } from "./bucket.ts";

export interface S3Settings {
  readonly bucket: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
  /** Undefined for Amazon S3. */
  readonly endpoint: string | undefined;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string | undefined;
}

const textsOf = (xml: string, tag: string): string[] =>
  Array.from(xml.matchAll(new RegExp(`<${tag}>([^<]*)</${tag}>`, "g")), ([, text]) => text!);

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
    const { region, accessKeyId, secretAccessKey, sessionToken } = this.#settings;
    const { url, headers } = await new AwsV4Signer({
      ...{ url: `${this.#root}${path}`, method: request.method, headers: request.headers ?? {} },
      ...{ service: "s3", region, accessKeyId, secretAccessKey, cache: this.#signingKeys },
      ...(sessionToken && { sessionToken }),
    }).sign();
    const init = { ...request, headers, redirect: "manual" } as RequestInit;
    const response = await fetch(url, init).catch((error: Error) => {
      const { message, code } = (error.cause ?? error) as NodeJS.ErrnoException;
      throw new Error(`${url.origin} does not answer: ${message || code}.`);
    });
    const body = Buffer.from(await response.arrayBuffer());
    if (response.ok) return body;
    const xml = body.toString("utf8", 0, 4_096);
    const [code = response.statusText] = textsOf(xml, "Code");
    if (expected !== undefined && [code, String(response.status)].includes(expected)) return undefined;
    const [message = ""] = textsOf(xml, "Message");
    throw new Error(`${url.origin} answers ${response.status} ${code}. ${message}`.trimEnd());
  }

  #pathOf(name: string): string {
    return `/${this.#settings.prefix}${name}`;
  }

  async create(name: string, body: Uint8Array, signal: AbortSignal): Promise<boolean> {
    const headers = { "if-none-match": "*", "content-type": "application/octet-stream" };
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
      if (!xml.includes("<ListBucketResult"))
        throw new Error(`${this.#root} does not answer like an S3 server.`);
      const names = textsOf(xml, "Key").map((key) => key.slice(prefix.length));
      const [token] = textsOf(xml, "NextContinuationToken");
      // A page may be empty although more names follow.
      if (names.length > 0 || !token) return names;
      next = `&continuation-token=${encodeURIComponent(token)}`;
    }
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#send(this.#pathOf(name), { method: "DELETE", signal }, "NoSuchKey");
  }
}
