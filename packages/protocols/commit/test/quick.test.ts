// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./arbiters.cases.ts";
import "./commit-core.cases.ts";
import "./damage.cases.ts";
import "./cores.cases.ts";
import "./databases.cases.ts";
import "./isolation.cases.ts";
import "./journals.cases.ts";
import "./memberships.cases.ts";
import "./model.cases.ts";
import "./overlaps.cases.ts";
import "./participants.contract.cases.ts";
import "./reactions.cases.ts";
import "./replays.cases.ts";
import "./search.cases.ts";
import "./secrets.cases.ts";
import "./sqlite.cases.ts";
import "./store.cases.ts";
