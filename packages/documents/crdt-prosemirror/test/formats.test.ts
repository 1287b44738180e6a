import { fileURLToPath } from "node:url";
import { chromium, chromiumFlags } from "@coterie/browser";
import { createRichText } from "@coterie/crdt";
import { depth, needs } from "@coterie/test-support";
import test from "ava";
import { build } from "esbuild";
import { chromium as browser } from "playwright-core";
import { schema as markdownSchema } from "prosemirror-markdown";
import { type Node, Schema } from "prosemirror-model";
import { schema as basic } from "prosemirror-schema-basic";
import { addListNodes } from "prosemirror-schema-list";
import { tableNodes } from "prosemirror-tables";
import { fromHtml, type Loss, toHtml } from "../src/formats/html.ts";
import { fromMarkdown, toMarkdown } from "../src/formats/markdown.ts";
import { append, assign, documentOf, marksFor } from "../src/index.ts";
import { convert } from "./programs/formats-page.ts";
import { after, team } from "./support/team.ts";

const schema = new Schema({
  nodes: addListNodes(basic.spec.nodes, "paragraph block*", "block").append(
    tableNodes({ tableGroup: "block", cellContent: "block+", cellAttributes: {} }),
  ),
  marks: basic.spec.marks.append({ strike: {} }),
});

/** Tiptap's names, without any rules for HTML. */
const optional = { default: null };
const tiptap = new Schema({
  nodes: {
    doc: { content: "block+" },
    paragraph: { group: "block", content: "inline*", attrs: { textAlign: optional } },
    heading: { group: "block", content: "inline*", attrs: { level: { default: 1 } } },
    codeBlock: { group: "block", content: "text*", marks: "", code: true, attrs: { language: optional } },
    bulletList: { group: "block", content: "listItem+" },
    orderedList: { group: "block", content: "listItem+", attrs: { start: { default: 1 } } },
    listItem: { content: "paragraph block*" },
    taskList: { group: "block", content: "taskItem+" },
    taskItem: { content: "paragraph block*", attrs: { checked: { default: false } } },
    image: { group: "block", attrs: { src: optional, alt: optional } },
    callout: { group: "block", content: "block+" },
    mention: { group: "inline", inline: true, attrs: { label: optional } },
    hardBreak: { group: "inline", inline: true },
    text: { group: "inline" },
  },
  marks: {
    link: { attrs: { href: {} } },
    bold: {},
    italic: {},
    strike: {},
    underline: {},
    code: {},
    comment: {},
  },
});

const strict = {
  onLoss({ message }: Loss) {
    throw new Error(message);
  },
};

function lossesOf<Result>(convert: (options: typeof strict) => Result): [Result, string[]] {
  const losses: string[] = [];
  return [
    convert({ onLoss: (({ kind, name }: Loss) => void losses.push(`${kind} ${name}`)) as never }),
    losses,
  ];
}

const paragraphOf = (...content: Node[]) => schema.node("doc", null, schema.node("paragraph", null, content));

const common = `# A *title* with \`code\`

Some **bold *and italic*** words and a [link](https://example.org/ü?a=1&b=2).\\
After a break, 👩‍👩‍👧 and \\*stars\\*.

3. three
   * deeper
4. four

![a \\[picture\\]](a.png)
`;

for (const [name, one, source] of [
  [
    "the basic schema",
    schema,
    `${common}\n> ~~gone~~\n\n---\n\n| a | b |\n| --- | --- |\n| \`x\\|y\` | 1<br>2 |\n`,
  ],
  [
    "prosemirror-markdown",
    markdownSchema,
    `${common}\n\`\`\`js\nconst a = "<b>";\n\n\`\`\`\n\n* loose\n\n* list\n`,
  ],
  ["Tiptap", tiptap, `${common}\n\`\`\`js\nlet a;\n\`\`\`\n\n* [x] done\n* [ ] <u>open</u>\n\n+ plain\n`],
] as const)
  test(`Markdown and HTML return unchanged from a rich text with the names of ${name}`, (t) => {
    const text = createRichText({ replica: "server", marks: marksFor(one) });
    append(text, fromMarkdown(one, source, strict));
    t.is(toMarkdown(one, text, strict), source);
    t.deepEqual(fromHtml(one, toHtml(one, text, strict), strict).toJSON(), documentOf(one, text).toJSON());
    t.false("document" in globalThis);
  });

test("an import into an existing text keeps what another user has written in the meantime", (t) => {
  const [server, page] = ["server", "page"].map((replica) =>
    createRichText({ replica, marks: marksFor(schema) }),
  );
  assign(server!, fromMarkdown(schema, "# Plan\n\n* first\n* second\n"));
  page!.apply(server!.updateSince(page!.version()));
  page!.insert("Plan\nfirst".length, " of all");
  assign(server!, fromMarkdown(schema, "# New plan\n\n* first\n* **second**\n"));
  server!.apply(page!.updateSince(server!.version()));
  t.is(toMarkdown(schema, server!, strict), "# New plan\n\n* first of all\n* **second**\n");
});

test("random documents full of markup characters return unchanged", (t) => {
  const words = [
    ..."a b1 ü * ** _ ` ``` ~~ ~~~ # - + 1. 2) > | : = === --- ! [ ] ]: (x) \\ & &amp; &# <b> </p> <!-- \" ' <http://a.b>".split(
      " ",
    ),
    ...[" ", "    ", "\t", "\n", "\n\n"],
  ];
  for (let seed = 1; seed <= Number(process.env.SEEDS ?? depth(150)); seed++) {
    let state = seed * 7_919;
    const below = (count: number) => {
      state = (state * 48_271) % 2_147_483_647;
      return state % count;
    };
    const some = <Item>(most: number, make: () => Item) => Array.from({ length: 1 + below(most) }, make);
    const string = () => some(3, () => words[below(words.length)]).join("");
    const inline = (): Node => {
      const marks = ["em", "strong", "strike", "code"]
        .filter(() => below(5) === 0)
        .map((name) => schema.mark(name));
      if (below(6) === 0) marks.push(schema.mark("link", { href: `/${string()}`, title: string() }));
      if (below(8) === 0) return schema.node("hard_break");
      if (below(12) === 0) return schema.node("image", { src: `/${string()}`, alt: string() });
      // Markdown moves spaces out of emphasis.
      return schema.text(marks.length > 0 ? string().replace(/^ +| +$/g, "x") : string(), marks);
    };
    const paragraph = () => schema.node("paragraph", null, below(10) === 0 ? [] : some(4, inline));
    const item = (depth: number) =>
      schema.node("list_item", null, [paragraph(), ...(below(2) ? some(2, () => block(depth + 1)) : [])]);
    const row = (type: string) =>
      schema.node(
        "table_row",
        null,
        [1, 2].map(() => schema.node(type, null, below(9) ? paragraph() : block(3))),
      );
    const block = (depth: number): Node =>
      [
        paragraph,
        () => schema.node("heading", { level: 1 + below(6) }, some(3, inline)),
        () => schema.node("code_block", null, schema.text(string())),
        () => schema.node("horizontal_rule"),
        () =>
          schema.node(
            "blockquote",
            null,
            some(2, () => block(depth + 1)),
          ),
        () =>
          schema.node(
            "bullet_list",
            null,
            some(2, () => item(depth)),
          ),
        () =>
          schema.node(
            "ordered_list",
            { order: 1 + 8 * below(2) },
            some(2, () => item(depth)),
          ),
        () => schema.node("table", null, [row("table_header"), row("table_cell")]),
      ][below(depth < 2 ? 8 : 4)]!();
    const document = schema.node(
      "doc",
      null,
      some(3, () => block(0)),
    );
    const [markdown, html] = [toMarkdown(schema, document, strict), toHtml(schema, document, strict)];
    t.deepEqual(fromMarkdown(schema, markdown, strict).toJSON(), document.toJSON(), `${seed}: ${markdown}`);
    t.deepEqual(fromHtml(schema, html, strict).toJSON(), document.toJSON(), `${seed}: ${html}`);
  }
});

test("URLs that run code are neither exported nor imported", (t) => {
  for (const href of [
    "javascript:go()",
    " JaVa\tScRiPt:go()",
    "\u0001javascript:go()",
    "data:text/html,x",
    "vbscript:go",
  ]) {
    const document = paragraphOf(schema.text("click", [schema.mark("link", { href })]));
    const [html, losses] = lossesOf((options) => toHtml(schema, document, options));
    t.is(html, "<p><a>click</a></p>");
    t.regex(losses.join(), /^unsafe \w+:$/);
    t.deepEqual(
      lossesOf((options) => toMarkdown(schema, document, options)),
      ["click\n", losses],
    );
    const [read] = lossesOf((options) => fromHtml(schema, `<a href="${href}">click</a>`, options));
    t.is(String(read), 'doc(paragraph("click"))');
  }
  t.is(
    String(lossesOf((options) => fromMarkdown(schema, "[a](javascript:go())", options))[0]),
    'doc(paragraph("a"))',
  );
  const own = paragraphOf(
    schema.text("a", [schema.mark("link", { href: "app:1" })]),
    schema.node("image", { src: "data:image/png;base64,AA" }),
  );
  t.is(
    toHtml(schema, own, { ...strict, schemes: ["app"] }),
    '<p><a href="app:1">a</a><img src="data:image/png;base64,AA"></p>',
  );
});

test("a collaborator's attributes cannot add elements, handlers or styles that load something", (t) => {
  // Like Tiptap's, this schema does not validate attributes.
  const lax = new Schema({
    nodes: basic.spec.nodes.update("heading", {
      ...basic.spec.nodes.get("heading"),
      toDOM: ({ attrs }) => [`h${attrs.level}`, 0],
      attrs: { level: { default: 1 } },
    }),
  });
  const heading = lax.node("doc", null, lax.node("heading", { level: "1><script" }, lax.text("<i>&")));
  t.deepEqual(
    lossesOf((options) => toHtml(lax, heading, options)),
    ["<h1>&lt;i&gt;&amp;</h1>", ["attribute heading"]],
  );
  const attributes = {
    onclick: "go()",
    title: '"><b>',
    style: "color: red; background: url(/x); position: fixed",
  };
  const nodes = { paragraph: () => ["p", attributes, ["script", 0]] as const };
  const [html, losses] = lossesOf((options) =>
    toHtml(schema, paragraphOf(schema.text("a")), { ...options, nodes }),
  );
  t.is(html, '<p style="color: red" title="&quot;&gt;&lt;b&gt;">a</p>');
  t.deepEqual(losses.sort(), ["unsafe onclick", "unsafe script", "unsafe style"]);
});

const unusual = tiptap.node("doc", null, [
  tiptap.node("callout", null, [
    tiptap.node("paragraph", { textAlign: "right" }, [
      tiptap.text("<Ask> ", [tiptap.mark("comment")]),
      tiptap.node("mention", { label: "ann" }),
    ]),
  ]),
]);

test("an export keeps the text of what it cannot express, and reports it", (t) => {
  t.deepEqual(
    lossesOf((options) => toMarkdown(tiptap, unusual, options)),
    ["&lt;Ask> ann\n", ["attribute paragraph.textAlign", "node callout", "mark comment", "node mention"]],
  );
  const [html, losses] = lossesOf((options) => toHtml(tiptap, unusual, options));
  t.is(html, "<div><p><span>&lt;Ask&gt; </span><span>ann</span></p></div>");
  t.deepEqual(losses, ["node callout", "mark comment", "node mention"]);
  const text = createRichText({ replica: "server", marks: marksFor(tiptap) });
  append(text, unusual);
  t.deepEqual(lossesOf((options) => toHtml(schema, text, options))[1].sort(), [
    "mark comment",
    "node callout",
    "node mention",
  ]);
});

test.serial("without onLoss, a loss causes one warning", (t) => {
  const [warn, warnings] = [console.warn, [] as string[]];
  console.warn = (text) => warnings.push(text);
  t.teardown(() => Object.assign(console, { warn }));
  toMarkdown(tiptap, unusual);
  t.is(warnings.length, 1);
  t.regex(warnings[0]!, /"callout" has no rule/);
});

test("own rules write and read other nodes and marks", (t) => {
  const markdown = toMarkdown(tiptap, unusual, {
    onLoss() {},
    nodes: {
      callout: (state, node) => state.wrapBlock("> ", "> [!NOTE] ", node, () => state.renderContent(node)),
      mention: (state, node) => state.text(`@${node.attrs.label}`),
    },
    marks: { comment: { open: "{", close: () => "}" } },
  });
  t.is(markdown, "> [!NOTE] {&lt;Ask> }@ann\n");
  const rules = [{ tag: "aside", node: "callout" }];
  t.is(
    String(fromMarkdown(tiptap, "<aside>\n\nhi\n\n</aside>", { ...strict, rules })),
    'doc(callout(paragraph("hi")))',
  );
});

test("an import keeps the text of what the schema lacks, and reports it", (t) => {
  const source =
    "| a | b |\n|---|---|\n| ~~c~~ | List<String> |\n\n<video src=a.mp4></video><script>go()</script>\n\n```js\nx\n```";
  const [document, losses] = lossesOf((options) => fromMarkdown(basic, source, options));
  t.is(
    String(document),
    'doc(paragraph("a"), paragraph("b"), paragraph("c"), paragraph("List<String>"), paragraph, code_block("x"))',
  );
  t.deepEqual(losses, [
    "attribute language",
    "element table",
    "element s",
    "element video",
    "element script",
  ]);
});

test("byte order marks, line ends and encodings make no difference", (t) => {
  const source = "# Grüße\n\n```\na\nb\n```\n";
  const saved = `\ufeff${source.replaceAll("\n", "\r\n")}`;
  for (const file of [
    saved,
    Buffer.from(saved),
    Buffer.from(saved, "utf16le"),
    Buffer.from(saved, "utf16le").swap16(),
  ])
    t.is(toMarkdown(schema, fromMarkdown(schema, file, strict)), source);
  t.throws(() => fromMarkdown(schema, Buffer.from(source, "latin1")), { code: "CRDT_INVALID_ARGUMENT" });
});

const list = "* one\n  1. inner\n* two\n";

test("HTML from Word becomes plain paragraphs and lists", (t) => {
  const item = (level: number, marker: string, text: string) =>
    `<p class=MsoListParagraph style='text-indent:-.25in;mso-list:l0 level${level} lfo1'><![if !supportLists]><span\r\nstyle='font-family:Symbol'><span style='mso-list:Ignore'>${marker}<span style='font:7.0pt "Times New Roman"'>&nbsp;&nbsp;\r\n</span></span></span><![endif]>${text}<o:p></o:p></p>\r\n`;
  const html = `<html xmlns:o="urn:schemas-microsoft-com:office:office"><head><meta http-equiv=Content-Type content="text/html; charset=windows-1252"><title>T</title>
<!--[if gte mso 9]><xml><o:Author>A</o:Author></xml><![endif]--><style><!-- p.MsoNormal {margin:0} --></style></head><body><div class=WordSection1>
<p class=MsoNormal><a name="_Top"></a>\x93Gr\xfc\xdfe\x94 <b style='mso-bidi-font-weight:normal'>to\r\nall</b><o:p></o:p></p><p class=MsoNormal><o:p>&nbsp;</o:p></p>
${item(1, "\xb7", "one")}${item(2, "1.", "inner")}${item(1, "\xb7", "two")}</div></body></html>`;
  t.is(
    toMarkdown(schema, fromHtml(schema, Buffer.from(html, "latin1"), strict)),
    `“Grüße” **to all**\n\n&nbsp;\n\n${list}`,
  );
});

test("HTML that Google Docs has saved or copied keeps its marks, links and lists", (t) => {
  const saved = `<html><head><style>ul.lst-kix_a-0{list-style-type:none}.c1{color:#000;font-weight:700}.c2{text-decoration:underline}</style></head><body>
<p><span class="c1">bold</span><span> </span><span class="c2"><a href="https://www.google.com/url?q=https://example.org/&amp;sa=D">link</a></span></p>
<ul class="c3 lst-kix_a-0 start"><li><span>one</span></li></ul><ol class="lst-kix_a-1 start" start="1"><li><span>inner</span></li></ol><ul class="lst-kix_a-0"><li><span>two</span></li></ul></body></html>`;
  const span = (text: string, style = "font-weight:400") =>
    `<span style="${style};white-space:pre;white-space:pre-wrap;">${text}</span>`;
  const copied = `<meta charset="utf-8"><b style="font-weight:normal;" id="docs-internal-guid-1"><p dir="ltr">${span("bold", "font-weight:700")}${span(" ")}<a href="https://example.org/">${span("link", "text-decoration:underline")}</a></p><ul><li><p>${span("one")}</p></li><ol><li><p>${span("inner")}</p></li></ol><li><p>${span("two")}</p></li></ul></b><br class="Apple-interchange-newline">`;
  for (const one of [schema, tiptap])
    for (const html of [saved, copied])
      t.is(toMarkdown(one, fromHtml(one, html, strict)), `**bold** [link](https://example.org/)\n\n${list}`);
});

test("empty files are empty documents, and invalid arguments are rejected", (t) => {
  for (const read of [fromHtml, fromMarkdown]) t.is(toMarkdown(schema, read(schema, "")), "");
  for (const call of [
    () => fromHtml(schema, undefined as never),
    () => fromHtml("<p>" as never, schema as never),
    () => toHtml(schema, "text" as never),
    () => fromHtml(schema, "<div>".repeat(100_000)),
    () => fromMarkdown(schema, `${">".repeat(150)} deep`),
  ])
    t.throws(call, { code: "CRDT_INVALID_ARGUMENT" });
});

test("a page that converts HTML bundles no DOM and no Markdown library", async (t) => {
  const { metafile } = await build({
    entryPoints: ["index", "formats/html"].map((name) =>
      fileURLToPath(new URL(`../src/${name}.ts`, import.meta.url)),
    ),
    bundle: true,
    write: false,
    outdir: "out",
    metafile: true,
    conditions: ["@coterie/source"],
  });
  const inputs = Object.keys(metafile.inputs).join("\n");
  t.regex(inputs, /browser-dom/);
  t.notRegex(inputs, /linkedom|parse5|markdown/);
});

const inBrowser = needs("Chromium", chromium, test);

inBrowser("a browser converts like a server, and runs no code of the file", async (t) => {
  const html = `<style>.c1{font-weight:700}</style><H2>A &amp; B</H2><p style="white-space:pre-wrap">two  <span class=c1>spaces</span><p><b>open <i>tags</b> stay</i>
<a href="javascript:go()">link</a><img src="data:image/png;base64,AA" onerror="window.ran = true"><script>window.ran = true</script><table><td>a<td>b</table><pre>\n\ncode</pre>`;
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL("programs/formats-page.ts", import.meta.url))],
    bundle: true,
    write: false,
    globalName: "formats",
    conditions: ["@coterie/source"],
  });
  const running = await browser.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  t.teardown(() => running.close());
  const page = await running.newPage();
  await page.addScriptTag({ content: outputFiles[0]!.text });
  t.deepEqual(await page.evaluate(`formats.convert(${JSON.stringify(html)})`), convert(html));
  t.regex(convert(html)[0]!, /^## A & B\n\ntwo {2}\*\*spaces\*\*/);
  t.is(await page.evaluate("window.ran"), undefined);
});

test("text that was typed into a removed paragraph is exported without a loss", async (t) => {
  const { ann, bob, texts, meet } = await team(["one", "two", "three"]);
  ann.dispatch(ann.state.tr.delete(5, 10));
  bob.dispatch(bob.state.tr.insertText("new", after(bob, "tw")));
  meet();
  t.is(toHtml(schema, texts[0]!, strict), "<p>one</p><p>new</p><p>three</p>");
});

test("no element, attribute or style that could run code is exported", (t) => {
  const urls = ["href", "src", "poster", "action", "formaction", "data", "background", "cite", "ping"];
  const styles = ["x: URL (/x)", "x: image-set(a)", "x: expression(a)", "x: \\75", "x: /**/", "behavior: a"];
  for (const spec of [
    ...["style", "meta", "base", "link", "object", "embed", "form", "noscript", "xmp"].map((name) => [
      name,
      0,
    ]),
    ...urls.map((name) => ["p", { [name]: "javascript:go()" }, 0]),
    ...styles.map((style) => ["p", { style }, 0]),
    ["p", { srcdoc: "go()" }, 0],
    ["p", { src: "data:image/svg+xml,go()" }, 0],
  ]) {
    const [html, losses] = lossesOf((options) =>
      toHtml(schema, paragraphOf(schema.text("a")), { ...options, nodes: { paragraph: () => spec } }),
    );
    t.regex(`${html} ${losses}`, /^(a|<p( style="")?>a<\/p>) unsafe \S+$/, JSON.stringify(spec));
  }
});

test("an exclamation mark before a link, a leading empty line of code and a wide cell return unchanged", (t) => {
  const cell = (type, attrs) => schema.node(type, attrs, schema.node("paragraph", null, schema.text("x")));
  const row = (...cells) => schema.node("table_row", null, cells);
  const document = schema.node("doc", null, [
    schema.node("paragraph", null, [
      schema.text("Look!"),
      schema.text("here", [schema.mark("link", { href: "/a" })]),
    ]),
    schema.node("code_block", null, schema.text("\nsecond line")),
    schema.node("table", null, [
      row(cell("table_header", { colspan: 2 })),
      row(cell("table_cell"), cell("table_cell")),
    ]),
  ]);
  t.deepEqual(fromMarkdown(schema, toMarkdown(schema, document, strict), strict).toJSON(), document.toJSON());
  t.deepEqual(fromHtml(schema, toHtml(schema, document, strict), strict).toJSON(), document.toJSON());
});

test("an import keeps captions and the text of images, and rejects elements that are nested too deeply", (t) => {
  const plain = new Schema({ nodes: schema.spec.nodes.remove("image") });
  const html =
    '<p><img src="a.png" alt="A cat"></p><table><caption>Prices</caption><tr><td>1</td></tr></table>';
  t.is(
    String(lossesOf((options) => fromHtml(plain, html, options))[0]),
    'doc(paragraph("A cat"), paragraph("Prices"), table(table_row(table_cell(paragraph("1")))))',
  );
  t.throws(() => fromHtml(schema, "<div>".repeat(201)), { message: /nested too deeply/ });
});
