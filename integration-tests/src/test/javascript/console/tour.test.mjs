// SPDX-License-Identifier: Apache-2.0
// Goes through every screen with the keyboard alone, at a phone's width, while the nodes die in turn. No answer is
// invented. ConsoleIT runs this file, whose tests build on each other. CONSOLE_SCREENSHOTS may name a directory.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { after, test } from "node:test";
import {
  apply,
  dialog,
  navigation,
  nodeUrl,
  operate,
  page,
  region,
  sees,
  setup,
  signIn,
  VIEWS,
  warningsOf,
} from "./steps.mjs";

const WIDTH = 360;
const MAX_TABS = 400;
const NO_ANSWER = "The node does not answer";

const failingSink = createServer((request, response) => response.writeHead(503).end());
await once(failingSink.listen(0, "127.0.0.1"), "listening");
after(() => failingSink.close().closeAllConnections());

const main = page.locator("main");
const button = (name, within = main) => within.getByRole("button", { name, exact: true }).first();
const link = (name, within = main) => within.getByRole("link", { name, exact: true }).first();
const flip = async (path) => assert.ok((await fetch(`${setup.switches}/${path}`, { method: "POST" })).ok);

let pictures = 0;

async function picture(name) {
  const directory = process.env.CONSOLE_SCREENSHOTS;
  const path = `${directory}/${String(++pictures).padStart(2, "0")}-${name.replace(/\W+/g, "-")}.png`;
  if (directory) await page.screenshot({ path, fullPage: (await dialog.count()) === 0 });
}

/** Moves the focus to an element with Tab, or with Shift+Tab if it comes earlier. */
async function tabTo(target) {
  for (let presses = 0; presses < MAX_TABS; presses++) {
    const key = await target.evaluate((element) => {
      if (element === document.activeElement) return null;
      const isEarlier = document.activeElement.compareDocumentPosition(element) & Node.DOCUMENT_POSITION_PRECEDING;
      return isEarlier ? "Shift+Tab" : "Tab";
    });
    if (!key) return;
    await page.keyboard.press(key);
  }
  assert.fail(`Tab does not reach ${target}`);
}

async function press(target) {
  await tabTo(target);
  await page.keyboard.press("Enter");
}

async function type(label, text) {
  await tabTo(page.getByLabel(label, { exact: true }));
  await page.keyboard.press("ControlOrMeta+A");
  await page.keyboard.type(text);
}

async function go(view) {
  const entry = navigation.getByRole("link", { name: view, exact: true });
  if ((await entry.count()) === 0) await press(navigation.getByText("More"));
  await press(entry);
  await sees(view, page.locator("h1"));
}

async function signAndApply() {
  await press(button("Sign and apply", dialog));
  await dialog.waitFor({ state: "detached" });
}

/** Checks that Tab reaches each control of the page or of its dialog, that the focus shows, and that all fits. */
async function inspect(name) {
  await picture(name);
  const watch = await page.evaluateHandle(() => {
    const scope = document.querySelector("dialog") ?? document.querySelector("main");
    const pending = new Set(scope.querySelectorAll("a[href], button, input, select, textarea, summary"));
    const faults = [];
    const isUsable = (each) => each.isConnected && each.checkVisibility() && !each.matches(":disabled");
    function next() {
      const focused = document.activeElement;
      if (pending.delete(focused)) {
        const { left, right } = focused.getBoundingClientRect();
        const shows = getComputedStyle(focused).outlineStyle !== "none" || focused.matches(".node");
        const isNamed = focused.ariaLabel || focused.labels?.length || focused.textContent.trim();
        if (!shows || !isNamed || left < 0 || right > innerWidth) faults.push(focused.outerHTML);
      }
      return [...pending].filter(isUsable).map((each) => each.outerHTML);
    }
    return { next, faults };
  });
  const next = () => watch.evaluate((state) => state.next());
  for (let presses = 0; presses < MAX_TABS && (await next()).length > 0; presses++) await page.keyboard.press("Tab");
  assert.deepEqual(await next(), [], `${name}: Tab does not reach these`);
  assert.deepEqual(await watch.evaluate(({ faults }) => faults), [], `${name}: unmarked, unnamed or beyond the edge`);
  const tooWide = await page.$$eval("html, dialog, .scroll", (all) =>
    all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.outerHTML.slice(0, 200)),
  );
  assert.deepEqual(tooWide, [], `${name}: too wide`);
  assert.ok((await navigation.boundingBox()).height < 50, "the views take one row");
}

/** Opens a dialog and inspects it. Escape must give the focus back. */
async function inspectDialog(name, text, within = main) {
  await press(button(name, within));
  await sees(text, dialog);
  await inspect(`dialog ${name}`);
  await page.keyboard.press("Escape");
  await button(name, within).and(page.locator(":focus")).waitFor();
}

async function visit(views) {
  for (const view of views) {
    await go(view);
    await main.locator(".card").first().waitFor();
    await main.getByText("Loading…").first().waitFor({ state: "detached" });
    await inspect(view);
  }
}

/** Begins an answer that does not end by itself, and waits for its first words. */
async function beginAnswer(question) {
  const endless = (route) =>
    route.continue({ postData: JSON.stringify({ ...route.request().postDataJSON(), max_tokens: 3000 }) });
  await page.route("**/v1/chat/completions", endless, { times: 1 });
  await type("Message", question);
  await page.keyboard.press("Enter");
  await sees(`${question}0 1`, page.getByRole("log"));
}

test("a pipeline lists its sink from the start, and its results with their frames", async () => {
  const sinks = [{ webhook: `http://127.0.0.1:${failingSink.address().port}/`, changes: true }];
  const spec = { site: "lab", source: { file: "clip.mkv", fps: 5 }, steps: [{ model: "digits" }], sinks };
  const body = JSON.stringify({ inputs: [{ name: "wrong", datatype: "FP32", shape: [1], data: [1] }] });
  assert.ok((await fetch(`${nodeUrl}v1/jobs?model=digits&id=faulty`, { method: "POST", body })).ok);
  await page.setViewportSize({ width: WIDTH, height: 740 });
  await signIn();
  await apply(
    { kind: "Pipeline", name: "clip", spec },
    { kind: "Placement", name: "everywhere", spec: { model: "digits", replicas: { min: 3 } } },
  );
  await go("Pipelines");
  await press(link("clip"));
  assert.doesNotMatch(await region("clip").innerText(), /It has no sinks/);
  const results = page.getByRole("table", { name: "Results" }).locator("tbody tr");
  await sees("at 1.8 s", results.first());
  assert.equal(await results.count(), 8);
  await sees("HTTP status 503", page.getByRole("table", { name: "Sinks" }));
  await inspect("pipeline");
  await press(button("Show the frame", results.last()));
  await press(button("Back to the latest frame"));
});

test("the keyboard draws a zone, which outlasts a reload", async () => {
  await press(button("Draw a zone"));
  await page.locator(".shapes:focus").waitFor();
  const keys = "Enter ArrowRight ArrowRight ArrowRight Enter ArrowDown ArrowDown ArrowDown Enter";
  for (const key of keys.split(" ")) await page.keyboard.press(key);
  await picture("drawing");
  await type("Name", "porch");
  await page.reload();
  await press(button("Review"));
  await sees(/events in place of results/, dialog);
  await sees(/porch.*0\.5.*0\.5.*0\.65.*0\.5.*0\.65.*0\.65/s, dialog);
  await inspect("review of a zone");
  await page.keyboard.press("Escape");
  await press(button("Discard"));
});

test("the first screens and their dialogs work", async () => {
  await press(navigation.getByText("More"));
  await page.keyboard.press("Escape");
  assert.equal(await navigation.locator("details[open]").count(), 0);
  await visit(["Sites", "Machines"]);
  for (const [name, text] of Object.entries({
    Detach: "No node will serve talk",
    "Copy to": "No machine",
    Delete: "No other node has the files of talk",
    "Add a model": "Its name in Ollama",
    "Attach an engine": "Its address",
    Pause: "No node will serve talk",
    Remove: "It leaves the mesh",
  }))
    await inspectDialog(name, text, region("node-2"));
  await inspectDialog("Add a machine", "rhizome join");
  await visit(["Try it", "Keys", "Models"]);
  await sees(/^1$/, page.getByRole("row", { name: "talk" }).locator("[data-title=Ready]"));
  await press(link("digits"));
  await page.getByRole("row", { name: /node-3.*ready/ }).waitFor();
  await inspect("model");
  await inspectDialog("Start a rollout", "From");
  await visit(["Jobs"]);
  await inspectDialog("Results", "Failed items");
});

test("the other screens work after a node has died, and name it", async () => {
  await flip("kill?3");
  await go("Sites");
  await sees(/field.*away · 0 of 1/, page.getByRole("row"));
  await sees("start node-3, which had a copy", region("Problems"));
  await go("Models");
  await sees(/digits\s*short of copies/, page.getByRole("row"));
  await visit(["Sites", "Overview", "Mesh", "Events", "Why", "Rollouts", "Upgrade", "Alerts", "Drift", "Policy"]);
  await sees(/field|node-3|digits/, page.getByLabel("Worst problem"));
  await inspectDialog("New", "YAML documents");
});

test("a pipeline whose sink fails can be deleted", async () => {
  await press(link("Pipeline/clip"));
  await press(button("Delete"));
  await press(button("Sign and apply", dialog));
  await sees("--force", dialog.getByRole("alert"));
  await inspect("refused deletion");
  await press(button("Apply without delivering them", dialog));
  await sees("Pipeline/clip (deleted)", region("History"));
});

test("the results that the deletion set aside are discarded, after a question", { timeout: 120_000 }, async () => {
  await go("Pipelines");
  const card = region("Set-aside results");
  // The node sets the results aside when it learns of the deletion.
  while ((await button("Discard", card).count()) === 0) {
    await press(button("Search all nodes", card));
    await card.locator("[aria-disabled=true]").waitFor({ state: "detached" });
    await sees("These nodes did not answer: node-3", card);
  }
  await inspect("set-aside results");
  await inspectDialog("Discard", /This deletes \d+ result\(s\) for sink .* of pipeline clip on node-2/, card);
  await press(button("Discard", card));
  await press(button("Discard", dialog));
  await sees("No node that answered has any", card);
});

test("a key is made and revoked", async () => {
  await go("Keys");
  await page.locator("main:focus").waitFor();
  await type("Name", "phone");
  await page.keyboard.press("Enter");
  await signAndApply();
  await sees("Save the key phone");
  await inspect("new key");
  const row = page.getByRole("row", { name: "phone" });
  await press(button("Revoke", row));
  await signAndApply();
  await row.waitFor({ state: "detached" });
});

test("an answer whose holder dies keeps its words, and is marked", async () => {
  await go("Machines");
  await press(link("talk", region("node-2").getByRole("table")));
  await beginAnswer("First");
  await flip("kill?2");
  await sees(/First0 1.*broke off/, page.getByRole("log"));
  await sees("node-2 stopped answering");
  await inspect("holder died");
  await inspectDialog("Delete", "Only this browser has it");
});

test("the command line warns of an engine's last models too", async () => {
  await go("Sites");
  await sees(/lab.*away · 0 of 1/, page.getByRole("row"));
  await operate("engine", "add", setup.engine);
  assert.match(await warningsOf("engine", "rm", setup.engine), /No node will serve talk/);
  await operate("engine", "add", setup.engine);
});

test("if the console's own node dies, nothing typed is lost, and no screen claims to be current", async () => {
  await go("Machines");
  await press(link("talk", region("node-1").getByRole("table")));
  await beginAnswer("Second");
  await page.keyboard.type("half a thought");
  await flip("kill?1");
  await sees(/Second0 1.*broke off/, page.getByRole("log"));
  await sees(NO_ANSWER, page.locator(".chat [role=alert]"));
  for (const view of VIEWS) {
    await go(view);
    await sees(NO_ANSWER, page.getByRole("alert"));
    await page.locator(".age.good").waitFor({ state: "detached" });
    await page.getByRole("heading", { name: /problems? now/ }).waitFor({ state: "detached" });
    assert.doesNotMatch(await main.innerText(), /network error|Failed to fetch/i, view);
    await inspect(`${view} without a node`);
  }
  await sees("When the node last answered", page.getByLabel("Worst problem"));
  await go("Try it");
  await sees(/First0 1.*Second0 1/, page.getByRole("log"));
});

test("after all nodes have started again, the outages are over, and the chat is there", async () => {
  await flip("start");
  await go("Sites");
  await sees("3 of 3 sites in reach");
  await go("Overview");
  const outages = region("Outages").getByRole("row");
  for (const [site, node] of Object.entries({ office: "node-1", lab: "node-2", field: "node-3" }))
    await sees(new RegExp(`(site ${site}|node ${node})(?!.*(still away|later))`), outages);
  await outages
    .filter({ hasText: /still away|later/ })
    .first()
    .waitFor({ state: "detached" });
  await inspect("outages");
  await go("Events");
  await sees("site field is back", page.getByRole("table", { name: "Events" }));
  await go("Machines");
  await press(link("talk", region("node-2").getByRole("table")));
  await sees(/First0 1.*Second0 1/, page.getByRole("log"));
  assert.equal(await page.getByLabel("Message").inputValue(), "half a thought");
});
