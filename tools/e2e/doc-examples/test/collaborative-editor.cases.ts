import { inBrowser, serveGuide } from "./browser-guide.ts";
import { openGuide } from "./guide.ts";

inBrowser("collaborative editor: typing reaches the other user, with a cursor, and the server", async (t) => {
  const guide = await openGuide(t, "docs/guides/collaborative-editor.md", ["3000"]);
  const server = guide.run("node server.js");
  const open = await serveGuide(t, guide, 'import "./src/main.js";');
  await server.prints("listening");
  const [ada, bob] = await Promise.all([open(), open()]);
  await ada.getByRole("textbox").pressSequentially("Hello");
  await bob.getByText("Hello").waitFor();
  await bob.locator("[data-name=Guest]").waitFor({ state: "attached" });
  await guide.until(async () => (await ada.title()) === "Saved");
  await t.notThrowsAsync(server.prints("notes: Hello"));
});
