// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./blocks/blocks.cases.ts";
import "./rounds/cometbft.cases.ts";
import "./votes/draw.cases.ts";
import "./economy.cases.ts";
import "./stake/elections.cases.ts";
import "./votes/evidence.cases.ts";
import "./members.cases.ts";
import "./stake/model.cases.ts";
import "./rounds/proposals.cases.ts";
import "./blocks/pruning.cases.ts";
import "./requests.cases.ts";
import "./restarts.cases.ts";
import "./stake/stake.cases.ts";
import "./validators.cases.ts";
import "./votes/votes.cases.ts";
