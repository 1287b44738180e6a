// Runs these tests in one process.
import "./document/views/remove-wins-record.cases.ts";
import "./document/forgetting/forgetting-moves.cases.ts";
import "./document/deleted-items.cases.ts";
import "./document/removed-keys.cases.ts";
import "./document/sizes.cases.ts";
import "./document/small-operations.cases.ts";
import "./document/views/proxies.cases.ts";
import "./undo/whole-items.cases.ts";
import "./undo/counts.cases.ts";
import "./document/views/list-moves.cases.ts";
import "./document/assign-ids.cases.ts";
