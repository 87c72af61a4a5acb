// SPDX-License-Identifier: Apache-2.0
// The browser of a test file, and the steps of a user. The arguments are a node's URL, and the setup as JSON.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { after, afterEach } from "node:test";
import { promisify } from "node:util";
import { launchBrowser } from "./browser.mjs";
import { startProxy } from "./proxy.mjs";

export const nodeUrl = process.argv[2];
export const setup = JSON.parse(process.argv[3]);
const { operatorKey, launcher, nodeAddress, scratch } = setup;

export const VIEWS = [
  "Sites",
  "Machines",
  "Drift",
  "Overview",
  "Mesh",
  "Models",
  "Rollouts",
  "Upgrade",
  "Pipelines",
  "Events",
  "Alerts",
  "Try it",
  "Why",
  "Jobs",
  "Policy",
  "Keys",
];
const DESKTOP = { width: 1280, height: 800 };

export const responses = {};
export const proxy = await startProxy(nodeUrl, responses);
// A sign-in belongs to an origin, so the page is signed in only behind this proxy.
export const operatorProxy = await startProxy(nodeUrl, responses);
const browser = await launchBrowser();
export const profile = await browser.newContext({ viewport: DESKTOP, reducedMotion: "reduce", timezoneId: "UTC" });
export const page = await profile.newPage();
profile.setDefaultTimeout(90_000);
export let baseUrl;

// Every test also checks for script errors, policy violations, foreign requests and injected elements.
const faults = [];
page.on("pageerror", (error) => faults.push(error.stack));
page.on("console", (message) => /Content.Security.Policy|NaN/i.test(message.text()) && faults.push(message.text()));
page.on("request", (request) => request.url().startsWith(baseUrl) || faults.push(`request to ${request.url()}`));

afterEach(async () => {
  Object.keys(responses).forEach((path) => delete responses[path]);
  assert.deepEqual(faults.splice(0), []);
  assert.equal(await page.locator("#injected").count(), 0);
});

after(async () => {
  // Bounds the shutdown. The exit status remains that of the tests, and Playwright kills the browser on exit.
  setTimeout(() => process.exit(), 20_000).unref();
  await browser.close();
  proxy.close();
  operatorProxy.close();
});

export const region = (name) => page.getByRole("region", { name, exact: true });
export const click = (name, within = page) => within.getByRole("button", { name, exact: true }).first().click();
export const navigation = page.getByRole("navigation", { name: "Views" });
export const dialog = page.getByRole("dialog");
export const choose = (name, option) => page.getByRole("combobox", { name, exact: true }).selectOption(option);
export const chooseModel = (name) => page.getByRole("combobox", { name: "Model" }).selectOption(name);

export async function follow(name) {
  if (!VIEWS.includes(name)) return page.getByRole("link", { name, exact: true }).first().click();
  // A link moves from the menu to the bar when the mesh's data arrives, and a click keeps waiting for the hidden one.
  for (let triesLeft = 9; ; triesLeft--) {
    if ((await navigation.locator("details[open]").count()) === 0) await navigation.getByText("More").click();
    try {
      return await navigation.getByRole("link", { name, exact: true }).first().click({ timeout: 10_000 });
    } catch (error) {
      if (triesLeft === 1) throw error;
    }
  }
}

export const run = async (...words) => (await promisify(execFile)(words[0], words.slice(1))).stdout.trim();
export const operate = (...words) => run(launcher, ...words, "--node", nodeAddress, "--operator-key", operatorKey);

/** Runs an operator's command, and returns its warnings. */
export const warningsOf = async (...words) =>
  (await promisify(execFile)(launcher, [...words, "--node", nodeAddress, "--operator-key", operatorKey])).stderr;

export async function apply(...documents) {
  const file = `${scratch}/documents.yaml`;
  writeFileSync(file, documents.map((each) => JSON.stringify(each)).join("\n---\n"));
  await operate("apply", "-f", file);
}

export async function say(text, tab = page) {
  await tab.getByLabel("Message").fill(text);
  await click("Send", tab);
}

export async function sees(text, within = page.locator("main")) {
  try {
    await within.filter({ hasText: text }).first().waitFor();
  } catch (error) {
    assert.fail(`${error.message}\nThe page shows:\n${await page.innerText("body")}`);
  }
}

/** Loads the console afresh, without API keys. */
export async function open(url = proxy.url, fragment = "") {
  if (baseUrl) await page.evaluate(() => sessionStorage.clear());
  await page.goto("about:blank");
  baseUrl = url;
  return page.goto(url + fragment);
}

export async function signAndApply() {
  await click("Sign and apply");
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

/** Presses a button that asks a question, and agrees. */
export async function confirm(name, within = page) {
  await click(name, within);
  await click(name, dialog);
}

/** Loads the node's own console with a new sign-in. */
export async function signIn() {
  await open(nodeUrl, new URL(await operate("console")).hash);
  await sees("signed in", page.getByRole("banner"));
  await page.waitForURL((url) => !url.hash.includes("sign-in"));
}
