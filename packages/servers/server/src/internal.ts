// What the command `coterie` needs to add the demo's commands.
export { clientOf, type MemberView, StoreClient } from "./client/client.ts";
export { bodyOf, type ErrorBody } from "./client/http.ts";
export { whole } from "./command-line/arguments.ts";
export { addMemberCommand } from "./command-line/cluster.ts";
export { clusterCommand, jsonOption } from "./command-line/options.ts";
export { withVariables } from "./command-line/variables.ts";
export { openBackup } from "./commands/backups/backup-kind.ts";
export type { OtherNodes, RecoverOptions } from "./commands/backups/other-nodes.ts";
export { recoveryWarning } from "./commands/backups/recovery-warning.ts";
export { table } from "./commands/table.ts";
export { type Endpoint, parseEndpoint } from "./endpoint.ts";
export { ClusterUnreachableError, RequestRefusedError, SettingsError } from "./errors.ts";
export { explainError } from "./explain-error.ts";
export { createProgram, runProgram } from "./program.ts";
export { aborted, interrupted, interruptedCode, note, say } from "./terminal.ts";
