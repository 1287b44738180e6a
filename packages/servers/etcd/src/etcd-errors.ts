import { EtcdError } from "./errors.ts";
import { type StatusName, statusOf } from "./grpc/status.ts";

// Errors with etcd's texts. Clients compare these texts.

type ErrorFactory = () => EtcdError;

function define(status: StatusName, text: string, from?: string): ErrorFactory {
  return () => new EtcdError(statusOf(status), text, from);
}

export const emptyKey: ErrorFactory = define("InvalidArgument", "key is not provided");
export const keyNotFound: ErrorFactory = define("InvalidArgument", "key not found");
export const valueProvided: ErrorFactory = define("InvalidArgument", "value is provided");
export const leaseProvided: ErrorFactory = define("InvalidArgument", "lease is provided");
export const tooManyOperations: ErrorFactory = define(
  "InvalidArgument",
  "too many operations in txn request",
);
export const duplicateKey: ErrorFactory = define("InvalidArgument", "duplicate key given in txn request");
export const invalidSort: ErrorFactory = define("InvalidArgument", "invalid sort option");
export const membersBehind: ErrorFactory = define(
  "FailedPrecondition",
  "this request needs a newer release on every member: upgrade and start all members",
);
export const nestedPartialPut: ErrorFactory = define(
  "Unimplemented",
  "ignore_value and ignore_lease are not served in a transaction within a transaction: put them into the outer one",
);
export const tooLarge: ErrorFactory = define("InvalidArgument", "request is too large");
export const compacted: ErrorFactory = define("OutOfRange", "mvcc: required revision has been compacted");
export const future: ErrorFactory = define("OutOfRange", "mvcc: required revision is a future revision");
export const noSpace: ErrorFactory = define("ResourceExhausted", "mvcc: database space exceeded");
export const leaseNotFound: ErrorFactory = define("NotFound", "requested lease not found");
export const leaseExists: ErrorFactory = define("FailedPrecondition", "lease already exists");
export const leaseTooLong: ErrorFactory = define("OutOfRange", "too large lease TTL");
export const tooMany: ErrorFactory = define("ResourceExhausted", "too many requests");
export const timedOut: ErrorFactory = define("Unavailable", "request timed out");
export const unreadResponses: ErrorFactory = define(
  "Unavailable",
  "the request was carried out, but too many responses wait for this client: read them before sending more",
);
export const noLeader: ErrorFactory = define("Unavailable", "no leader");
export const stopped: ErrorFactory = define("Unavailable", "server stopped");

export const peerUrlExists: ErrorFactory = define("FailedPrecondition", "Peer URLs already exists");
export const memberUrls: ErrorFactory = define("InvalidArgument", "given member URLs are invalid");
export const memberNotFound: ErrorFactory = define("NotFound", "member not found");
export const memberNotLearner: ErrorFactory = define(
  "FailedPrecondition",
  "can only promote a learner member",
);
export const learnerNotReady: ErrorFactory = define(
  "FailedPrecondition",
  "can only promote a learner member which is in sync with leader",
);
export const tooFewStarted: ErrorFactory = define(
  "FailedPrecondition",
  "re-configuration failed due to not enough started members",
);
export const unhealthy: ErrorFactory = define("Unavailable", "unhealthy cluster");
export const corrupt: ErrorFactory = define("DataLoss", "corrupt cluster");
export const downgradeFormat: ErrorFactory = define(
  "InvalidArgument",
  "wrong downgrade target version format",
);
export const downgradeTarget: ErrorFactory = define("InvalidArgument", "invalid downgrade target version");
export const noDowngrade: ErrorFactory = define("FailedPrecondition", "no inflight downgrade job");
export const notLeader: ErrorFactory = define("FailedPrecondition", "not leader");
export const badTransferee: ErrorFactory = define("FailedPrecondition", "bad leader transferee");
export const fixedMembers: ErrorFactory = define(
  "Unimplemented",
  "the log of this store cannot change its members",
);

export const canceled: ErrorFactory = define("Canceled", "request canceled");
export const lockExpired: ErrorFactory = define("Unknown", "session is expired", "mutex");
export const notElected: ErrorFactory = define("Unknown", "not leader", "election");
export const noneElected: ErrorFactory = define("Unknown", "no leader", "election");
export const leaderMissing: ErrorFactory = define("Unknown", '"leader" field must be provided', "");

export const noRootUser: ErrorFactory = define("FailedPrecondition", "root user does not exist");
export const noRootRole: ErrorFactory = define("FailedPrecondition", "root user does not have root role");
export const userExists: ErrorFactory = define("FailedPrecondition", "user name already exists");
export const userEmpty: ErrorFactory = define("InvalidArgument", "user name is empty");
export const userNotFound: ErrorFactory = define("FailedPrecondition", "user name not found");
export const roleExists: ErrorFactory = define("FailedPrecondition", "role name already exists");
export const roleNotFound: ErrorFactory = define("FailedPrecondition", "role name not found");
export const roleEmpty: ErrorFactory = define("InvalidArgument", "role name is empty");
export const authFailed: ErrorFactory = define(
  "InvalidArgument",
  "authentication failed, invalid user ID or password",
);
export const denied: ErrorFactory = define("PermissionDenied", "permission denied");
export const permissionMissing: ErrorFactory = define("InvalidArgument", "permission not given");
export const roleNotGranted: ErrorFactory = define("FailedPrecondition", "role is not granted to the user");
export const permissionNotGranted: ErrorFactory = define(
  "FailedPrecondition",
  "permission is not granted to the role",
);
export const noAuth: ErrorFactory = define("FailedPrecondition", "authentication is not enabled");
export const invalidToken: ErrorFactory = define("Unauthenticated", "invalid auth token");
export const rootNeeded: ErrorFactory = define("InvalidArgument", "invalid auth management");
