import { BusyError } from "@coterie/log-engine";
import {
  ClusterChangedError,
  type ErrorClasses,
  receivedError,
  type SentError,
  UnsupportedError,
} from "../errors.ts";
import { decode, kinds, type Message, type Welcome } from "../frames.ts";

/** The error for a call that uses this path of a feature. */
export function unsupported(node: string, path: string): Error {
  const [method, ...steps] = path.split("/");
  const what = steps.length === 0 ? `the method ${method}` : `${steps.at(-1)} in ${method}`;
  return new UnsupportedError(`Node ${node} does not know ${what}. Upgrade the nodes first.`);
}

/** Returns undefined if the answer is a result. */
export function errorIn(
  { kind, value }: Required<Message>,
  classes: ErrorClasses | undefined,
): Error | undefined {
  if (kind === kinds.busyGateway)
    return new BusyError("The client makes calls faster than its node runs them. This one had no effect.");
  if (kind === kinds.busyConnection)
    return new BusyError(
      "The client reads more than its connection can carry. The node has dropped this answer.",
    );
  return kind === kinds.error ? receivedError(decode(value) as SentError, classes) : undefined;
}

/** Sessions, leases and positions mean something else in another cluster. Throws `ClusterChangedError`. */
export function demandSameCluster(earlier: Welcome, next: Welcome): void {
  if (earlier.cluster.length === 0 || earlier.cluster.some((mark) => next.cluster.includes(mark))) return;
  throw new ClusterChangedError(
    `The client was connected to node ${earlier.node}, and has now reached node ${next.node} of another cluster. If the cluster was restored or recovered, restart the client. Otherwise, make all nodes behind the address one cluster.`,
  );
}
