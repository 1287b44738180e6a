import { type ApiRequest, Problem } from "@coterie/service-kit/internal/http-api";

const plainBytes = "application/octet-stream";
/** The content type of forms. `curl -d` sends it for any data, so it is not stored. */
const form = "application/x-www-form-urlencoded";
const mediaType = /^[\w!#$&^.+-]+\/[\w!#$&^.+-]+(?=\s*(?:;|$))/;

/**
 * Marks a value's encoding, which is stored as the last parameter of the content type. The log and the snapshots have only one
 * field for both. Nodes of all versions copy this field unchanged, so all replicas store the same bytes.
 */
const codingsMark = "; x-content-encoding=";
const lengthMax = 512;

function checkJson(body: Uint8Array): void {
  try {
    JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(body));
  } catch (error) {
    throw new Problem(
      400,
      "MALFORMED_JSON",
      `The body is not valid JSON (${(error as Error).message}). Correct it, or send it with another content type, which allows any bytes.`,
    );
  }
}

/** Checks the body of a `PUT`, and combines its type and encoding into the store's field. Throws `Problem`. */
export function storedContent(header: ApiRequest["header"], body: Uint8Array): string {
  // A client that resumes an upload would replace the whole value with the rest (RFC 9110 §14.5).
  if (header("content-range") !== undefined)
    throw new Problem(
      400,
      "PARTIAL_VALUE",
      "A PUT replaces the whole value, but Content-Range marks this body as a part. Send the whole value, without Content-Range.",
    );
  const sent = (header("content-type") ?? "").split(codingsMark)[0]!.trim();
  const essence = mediaType.exec(sent)?.[0].toLowerCase();
  const type = essence === undefined || essence === form ? plainBytes : essence + sent.slice(essence.length);
  const encoding = header("content-encoding")?.trim() ?? "";
  if (type.length + encoding.length > lengthMax)
    throw new Problem(
      400,
      "CONTENT_TYPE_TOO_LONG",
      `Content-Type and Content-Encoding are stored with the value: use at most ${lengthMax} characters for both.`,
    );
  if (encoding !== "" && encoding.toLowerCase() !== "identity") return type + codingsMark + encoding;
  if (essence === "application/json") checkJson(body);
  return type;
}

/** The response headers of a value, from the field that `storedContent` has returned. */
export function headersOf(field: string): Record<string, string> {
  const [type, encoding] = field.split(codingsMark);
  return {
    "content-type": type || plainBytes,
    // A cache may store the value, but must revalidate it before each use.
    "cache-control": "no-cache",
    "x-content-type-options": "nosniff",
    // Scripts in a stored page or picture must not run with the rights of this server's origin.
    "content-security-policy": "default-src 'none'; style-src 'unsafe-inline'; sandbox",
    ...(encoding !== undefined && { "content-encoding": encoding }),
  };
}
