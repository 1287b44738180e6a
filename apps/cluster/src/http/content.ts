import { Problem } from "@coterie/console/api";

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

export interface Content {
  readonly type: string;
  /** The `Content-Encoding`; undefined when the value is not encoded. */
  readonly encoding: string | undefined;
}

/** The type and encoding of a request's body. Throws `Problem`. */
export function contentOf(headers: {
  readonly "content-type"?: string | undefined;
  readonly "content-encoding"?: string | undefined;
}): Content {
  const sent = (headers["content-type"] ?? "").split(codingsMark)[0]!.trim();
  const essence = mediaType.exec(sent)?.[0].toLowerCase();
  const type = essence === undefined || essence === form ? plainBytes : essence + sent.slice(essence.length);
  const encoding = headers["content-encoding"]?.trim();
  if (type.length + (encoding?.length ?? 0) > lengthMax)
    throw new Problem(
      400,
      "CONTENT_TYPE_TOO_LONG",
      `Content-Type and Content-Encoding are stored with the value: use at most ${lengthMax} characters for both.`,
    );
  return { type, encoding: encoding === "" || encoding?.toLowerCase() === "identity" ? undefined : encoding };
}

export function isJson({ type, encoding }: Content): boolean {
  return encoding === undefined && /^application\/json\s*(?:;|$)/.test(type);
}

/** Combines a type and an encoding into the store's field. */
export function storedContent({ type, encoding }: Content): string {
  return encoding === undefined ? type : type + codingsMark + encoding;
}

/** The inverse of `storedContent`. */
export function parseStoredContent(field: string): Content {
  const [type = plainBytes, encoding] = field.split(codingsMark);
  return { type: type === "" ? plainBytes : type, encoding };
}
