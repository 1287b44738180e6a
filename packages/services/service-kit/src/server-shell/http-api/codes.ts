/** The values of `error.code` in the responses of the HTTP API, which also passes on some codes of other packages. */
export type ApiCode =
  /**
   * Status 503. The node could not complete the request, usually because a majority of the voters is unreachable.
   * - May have happened: check `mayHaveHappened`
   * - What to do: Retry, possibly on another node. If `mayHaveHappened` is true, read the key first or make the write
   *   conditional.
   */
  | "STORE_UNAVAILABLE"
  /**
   * Status 500. The request has failed with an unexpected error. A retry will probably fail too.
   * - May have happened: check `mayHaveHappened`
   * - What to do: Read the error in the node's log.
   */
  | "INTERNAL"
  /**
   * Status 415. The request has a `Content-Encoding`, such as gzip.
   * - May have happened: no
   * - What to do: Send the body uncompressed.
   */
  | "UNSUPPORTED_ENCODING"
  /**
   * Status 404. The key does not exist.
   * - May have happened: no
   * - What to do: Check the key, including its percent-encoding.
   */
  | "KEY_NOT_FOUND"
  /**
   * Status 412. The request was conditional on the key being absent, but the key exists.
   * - May have happened: no
   * - What to do: Read the existing key and decide whether to overwrite it.
   */
  | "KEY_EXISTS"
  /**
   * Status 412. The key does not have the revision that the request expected.
   * - May have happened: no
   * - What to do: Read the key again and retry with its current revision.
   */
  | "REVISION_MISMATCH"
  /**
   * Status 413. The request body exceeds the size limit.
   * - May have happened: no
   * - What to do: Store large values elsewhere, and put a reference to them in the store.
   */
  | "VALUE_TOO_LARGE"
  /**
   * Status 409. Another client holds the lock.
   * - May have happened: no
   * - What to do: Try again later, or increase `timeoutMs` to wait longer for the lock.
   */
  | "LOCK_HELD"
  /**
   * Status 410. The node no longer holds the lock for this client, and another client may have acquired it.
   * - May have happened: yes
   * - What to do: Stop the work that the lock protects, then acquire the lock again.
   */
  | "LOCK_LOST"
  /**
   * Status 403. `authorize` denied the request or threw an error.
   * - May have happened: no
   * - What to do: Pass a valid token with `--token` or `COTERIE_API_TOKEN`.
   */
  | "NO_ACCESS"
  /**
   * Status 403. The user has read-only access.
   * - May have happened: no
   * - What to do: Use a token that has write access.
   */
  | "READ_ONLY"
  /**
   * Status 403. The request came from a web page, which is not allowed to use the API.
   * - May have happened: no
   * - What to do: Call the API from a server or from the command line.
   */
  | "FOREIGN_ORIGIN"
  /**
   * Status 404. The API has no such route.
   * - May have happened: no
   * - What to do: Use one of the routes listed in the message.
   */
  | "ROUTE_UNKNOWN"
  /**
   * Status 405. The route does not support this HTTP method.
   * - May have happened: no
   * - What to do: Use one of the methods in the `Allow` header.
   */
  | "METHOD_NOT_ALLOWED"
  /**
   * Status 409. The request does not apply to this cluster, which adds and replaces members automatically.
   * - May have happened: no
   * - What to do: To add a node, start it with the cluster's seeds and secret.
   */
  | "NOT_APPLICABLE"
  /**
   * Status 400. Middleware parsed the request body before Coterie could read it.
   * - May have happened: no
   * - What to do: Send the request body as `application/octet-stream`, or mount Coterie's handler before the body parser.
   */
  | "BODY_PARSED"
  /**
   * Status 400. The path is not correctly percent-encoded.
   * - May have happened: no
   * - What to do: Encode the names in the path with `encodeURIComponent`.
   */
  | "MALFORMED_URL"
  /**
   * Status 400. A conditional header does not contain valid entity tags.
   * - May have happened: no
   * - What to do: Send the `ETag` that a `GET` of the key returned, or `*`.
   */
  | "MALFORMED_CONDITION"
  /**
   * Status 400. The body is not a valid transaction.
   * - May have happened: no
   * - What to do: Correct the request body as the message describes.
   */
  | "MALFORMED_TRANSACTION"
  /**
   * Status 400. The lock's name is empty, too long or otherwise invalid.
   * - May have happened: no
   * - What to do: Correct the lock name as the message describes.
   */
  | "MALFORMED_LOCK"
  /**
   * Status 400. `timeoutMs` is not an integer in the allowed range.
   * - May have happened: no
   * - What to do: Set `timeoutMs` to a value in the range given in the message.
   */
  | "MALFORMED_TIMEOUT"
  /**
   * Status 400. The `consistency` parameter has an unknown value.
   * - May have happened: no
   * - What to do: Set `consistency` to `linearizable` or `stale`.
   */
  | "UNKNOWN_CONSISTENCY"
  /**
   * Status 400. The body is not JSON or cannot be read exactly, or a parameter is unknown, repeated or invalid.
   * - May have happened: no
   * - What to do: Correct the request as the message describes.
   */
  | "MALFORMED_REQUEST"
  /**
   * Status 404. No job has this name and id, or its result is no longer kept.
   * - May have happened: not applicable
   * - What to do: Check the name and the id. Add jobs with a larger `keepMs`, or read their results earlier.
   */
  | "JOB_NOT_FOUND"
  /**
   * Status 429. The token has exceeded the gateway's rate, or its requests take too much of the node's memory.
   * - May have happened: no
   * - What to do: Retry after the time in the `Retry-After` header.
   */
  | "TOO_MANY_REQUESTS"
  /**
   * Status 426. A client's WebSocket request has arrived as a plain HTTP request.
   * - May have happened: no
   * - What to do: Let the proxy pass on WebSockets, and call `cluster.upgrade` for the server's event `upgrade`.
   */
  | "UPGRADE_REQUIRED";
