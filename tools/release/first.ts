// Lets the release workflow publish the packages that it has never published. Run this from the owner's terminal, just before
// the workflow. It is safe to run this again after a failure, or when the 48 hours have passed.
//
//   COTERIE_REPOSITORY=https://github.com/OWNER/NAME node tools/release/first.ts
import { introduce, type Outcome } from "./introduce.ts";
import { publishedPackages, workspace } from "./packages.ts";
import { checkWorkspace, repositoryOfRelease, targetRegistry } from "./publish.ts";
import { checkNpm, publisherIn } from "./trust.ts";

const texts: Record<Outcome, string> = {
  registered: "now trusts the workflow",
  established: "was already published by a workflow",
  postponed: "has no version to publish: run this again when it has one",
};

try {
  const publisher = publisherIn((await repositoryOfRelease()).url);
  const packages = await publishedPackages(workspace);
  const npm = { cwd: workspace };
  await checkWorkspace(packages);
  console.log(`first: to ${await targetRegistry()}`);
  await checkNpm(npm);
  const deadline = new Date(Date.now() + 48 * 3_600_000).toUTCString();
  let isWorkflowDue = false;
  for (const { manifest } of packages) {
    const outcome = await introduce(manifest, publisher, npm);
    isWorkflowDue ||= outcome === "registered";
    console.log(`first: ${manifest.name} ${texts[outcome]}`);
  }
  if (isWorkflowDue)
    console.log(
      `first: set the repository's variable PUBLISH_TO_NPM to true, and run the workflow "Release" on main. If it has not published by ${deadline}, run this again.`,
    );
} catch (error) {
  console.error(`first: ${(error as Error).message}`);
  process.exitCode = 1;
}
