// Publishes from the owner's terminal, and then lets the release workflow publish all later versions. npm accepts a trusted
// publisher only for a package that exists, so each new package needs this step. It is safe to run this again after a failure.
//
//   COTERIE_REPOSITORY=https://github.com/OWNER/NAME node tools/release/first.ts
import { publishedPackages, workspace } from "./packages.ts";
import { publish, repositoryOfRelease } from "./publish.ts";
import { checkNpm, publisherIn, trust } from "./trust.ts";

try {
  const repository = await repositoryOfRelease();
  const publisher = publisherIn(repository.url);
  const packages = await publishedPackages(workspace);
  const npm = { cwd: workspace };
  await checkNpm(npm);
  await publish(packages, repository);
  for (const { manifest } of packages) {
    const isNew = await trust(manifest.name, publisher, npm);
    console.log(`first: ${manifest.name} ${isNew ? "now" : "already"} trusts ${publisher.file}`);
  }
  console.log(
    "first: done. Run `git push --follow-tags`, and set the repository's variable PUBLISH_TO_NPM to true.",
  );
} catch (error) {
  console.error(`first: ${(error as Error).message}`);
  process.exitCode = 1;
}
