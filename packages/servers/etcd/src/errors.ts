import { shareClass } from "@coterie/options";

/** An error that is sent to a client. It has the same text as in etcd, because clients compare the text. */
export class EtcdError extends Error {
  override readonly name = "EtcdError";
  readonly code: number;

  /** `from`: the component of etcd that is named at the start of the text. */
  constructor(code: number, text: string, from: string = "etcdserver") {
    super(from === "" ? text : `${from}: ${text}`);
    this.code = code;
  }
}

/**
 * An option of `serveEtcd` or a command-line flag is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class EtcdOptionError extends Error {
  override readonly name = "EtcdOptionError";
  readonly code = "ETCD_OPTION";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(EtcdOptionError, "etcd.EtcdOptionError");
}
