// What a user does in a tab of the web chat, and sees there.
import axe from "axe-core";
import { becomes } from "../device/checks.mjs";

export const PHONE = { width: 390, height: 800, isMobile: true, hasTouch: true };
export const DESKTOP = { width: 1200, height: 800 };
export const STORED = ".bubble:not(.outgoing) .text";
// Two pixels wide.
export const PHOTO = Buffer.from("iVBORw0KGgoAAAANSUhEUgAAAAIAAAABCAIAAAB7QOjdAAAAD0lEQVR4nGMIjXgWf20lAArHA3KtAD6vAAAAAElFTkSuQmCC", "base64");

const PATIENCE_MS = 90_000;
// Exceptions in a page, and violations of accessibility. They fail the test at its end.
const faults = [];

export class Tab {
  /** `prepare` gets the page before it loads. */
  static async open(browser, url, viewport, prepare) {
    const page = await browser.newPage();
    page.setDefaultTimeout(PATIENCE_MS);
    page.on("pageerror", (error) => faults.push(error));
    page.on("dialog", (dialog) => dialog.accept());
    page.on("console", (message) => process.env.VERBOSE && console.log(message.text()));
    await page.setViewport(viewport);
    await prepare?.(page);
    await page.goto(url);
    return Object.assign(new Tab(), { page });
  }

  /** Undefined while another page is loading. */
  texts(selector) {
    return this.page.$$eval(selector, (all) => all.filter((each) => each.checkVisibility({ visibilityProperty: true }))
      .map((each) => each.textContent)).catch(() => undefined);
  }

  shows(selector, texts) {
    return becomes(() => this.texts(selector), texts);
  }

  async mentions(selector, text) {
    await becomes(async () => {
      const texts = await this.texts(selector);
      return texts?.some((each) => each.includes(text)) ? text : texts;
    }, text);
  }

  async click(selector, text = "") {
    await this.mentions(selector, text);
    await this.page.locator(text ? `${selector}::-p-text(${JSON.stringify(text)})` : selector).click();
  }

  async type(selector, keys) {
    await this.mentions(selector, "");
    await this.page.type(selector, keys);
  }

  async press(...keys) {
    for (const key of keys.slice(0, -1)) await this.page.keyboard.down(key);
    await this.page.keyboard.press(keys.at(-1));
    for (const key of keys.slice(0, -1)) await this.page.keyboard.up(key);
  }

  hasFocus(selector) {
    return becomes(() => this.page.evaluate((selector) => document.activeElement.matches(selector) || document.activeElement.tagName, selector), true);
  }

  showsPhoto() {
    return becomes(() => this.page.$$eval(".photo img", (images) => images.map(({ naturalWidth }) => naturalWidth)), [2]);
  }

  async runAxe(screen) {
    if (await this.page.evaluate(() => !globalThis.axe)) await this.page.evaluate(axe.source);
    const { violations } = await this.page.evaluate(() => globalThis.axe.run({ resultTypes: ["violations"] }));
    const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
    for (const { id, nodes } of serious) faults.push(...nodes.map((node) => `${screen}: ${id}: ${node.html}: ${node.failureSummary}`));
  }

  /** With SCREENSHOTS, a folder, it checks the screen at both widths, and saves them. */
  async audit(screen) {
    if (!process.env.SCREENSHOTS) return this.runAxe(screen);
    const own = this.page.viewport();
    for (const { width } of [DESKTOP, PHONE]) {
      await this.page.setViewport({ ...own, width });
      await this.runAxe(screen);
      await this.page.screenshot({ path: `${process.env.SCREENSHOTS}/${screen}-${width}.png` });
    }
    await this.page.setViewport(own);
  }
}

/** Runs the steps in order, and stops at the first that fails. */
export async function runSteps(browser, steps) {
  try {
    for (const [name, step] of Object.entries(steps)) {
      console.log(`- ${name}`);
      await step();
    }
  } catch (error) {
    faults.push(error);
    for (const page of await browser.pages()) console.error(page.url(), await page.evaluate(() => document.body.textContent.slice(0, 1000)));
  }
  await browser.close();
  for (const fault of faults) console.error(fault);
  process.exit(faults.length > 0 ? 1 : 0);
}
