// Checks the pages in the files that are its arguments, as scripts/trials page
// describes.
import {chromium} from "playwright-core";
import {basename} from "node:path";
import {pathToFileURL} from "node:url";

const args = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"];
let failures = 0, passed = 0;
// check counts a check. If it failed, check prints the fault and what was found.
const check = (fault, ok, found) => {
	if (ok) { passed++; return; }
	failures++;
	console.log("FAIL  " + fault + (found === undefined ? "" : ": " + JSON.stringify(found)));
};

// contrast returns the contrast ratio, as WCAG defines it, between an element's
// colour and the page's background.
const contrast = selector => {
	const node = document.querySelector(selector);
	if (!node) return 99;
	const parse = text => { const c = document.createElement("canvas").getContext("2d"); c.fillStyle = text; c.fillRect(0, 0, 1, 1); return [...c.getImageData(0, 0, 1, 1).data].slice(0, 3); };
	const light = rgb => { const [r, g, b] = rgb.map(v => { v /= 255; return v <= 0.03928 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4; }); return 0.2126 * r + 0.7152 * g + 0.0722 * b; };
	const style = getComputedStyle(node), ink = node instanceof SVGElement ? (style.fill === "none" ? style.stroke : style.fill) : style.color;
	const [a, b] = [light(parse(ink)), light(parse(getComputedStyle(document.body).backgroundColor))];
	return (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
};

// checkLook checks sizes, colours and texts of a page.
async function checkLook(page, name) {
	const at = fault => name + ": " + fault;
	check(at("wider than the screen"), await page.evaluate(() => document.documentElement.scrollWidth <= document.documentElement.clientWidth));
	for (const [selector, least] of [["body", 7], [".muted", 4.5], [".chart .tick", 4.5], [".chart .heading", 7], [".toc a", 4.5], [".line.l0", 3], [".line.l1", 3], [".line.l2", 3], [".chart .hot", 4.5]]) {
		const ratio = await page.evaluate(contrast, selector);
		check(at("too little contrast: " + selector), ratio >= least, ratio);
	}
	const nameless = await page.evaluate(() => [
		...[...document.querySelectorAll("svg.chart")].filter(s => !s.querySelector("title")?.textContent || !s.querySelector("desc")?.textContent),
		...[...document.querySelectorAll("button")].filter(b => !b.textContent.trim()),
		...[...document.querySelectorAll("[tabindex='0']")].filter(e => !e.getAttribute("aria-label") && e.tagName !== "PRE"),
		...[...document.querySelectorAll("table")].filter(t => !t.caption),
		...[...document.querySelectorAll("figure.picture")].filter(f => !f.querySelector("table")),
	].map(e => e.outerHTML.slice(0, 90)));
	check(at("elements without a name, or figures without a table"), nameless.length === 0, nameless);
	const title = await page.evaluate(() => {
		const h1 = document.querySelector("h1"), range = document.createRange();
		range.selectNodeContents(h1);
		return {text: h1.textContent, lines: new Set([...range.getClientRects()].map(r => Math.round(r.top))).size, page: document.title};
	});
	check(at("the title is empty, or longer than two lines (one for a run on a wide screen)"), title.text && title.page && title.lines <= (await page.locator(".cards").count() && page.viewportSize().width > 640 ? 1 : 2), title);
	const answer = await page.evaluate(() => { const e = document.querySelector("main > section .answer p"); return e && e.getBoundingClientRect().bottom; });
	check(at("the answer is not on the first screen"), answer === null || answer < 700, answer);
	const cut = await page.evaluate(() => [
		...[...document.querySelectorAll("h1, h2, h3, p, li, dt, dd, td, th, summary, button")].filter(e => e.offsetParent && !e.closest(".scroll, .folded:not([open])") && !e.querySelector(".reach") && e.scrollWidth > e.clientWidth + 1 && getComputedStyle(e).display !== "inline"),
		...[...document.querySelectorAll("svg.chart text")].filter(e => {
			const box = e.getBoundingClientRect(), whole = e.closest("svg.chart").ownerSVGElement || e.closest("svg.chart"), frame = whole.getBoundingClientRect();
			return box.width && (box.left < frame.left - 2 || box.right > frame.right + 2);
		}),
	].map(e => e.textContent.slice(0, 60)));
	check(at("text that is cut off"), cut.length === 0, cut);
	const unexplained = await page.evaluate(() => [...document.querySelectorAll(".still")].filter(e => e.querySelector(".mark") && !(e.querySelector("h3") && /better/.test(e.textContent) && / (as much as|against) \S/.test(e.textContent))).length);
	check(at("an interval chart without a title, a legend, or the name of the side it compares with"), unexplained === 0, unexplained);
	const clash = await page.evaluate(() => {
		const of = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
		return [0, 1, 2].map(i => of("--l" + i)).filter(c => [of("--good"), of("--bad")].includes(c));
	});
	check(at("sides have the colours that mean better and worse"), clash.length === 0, clash);
	const ids = await page.evaluate(() => { const all = [...document.querySelectorAll("[id]")].map(e => e.id); return all.filter((id, i) => all.indexOf(id) !== i); });
	check(at("several elements with the same id"), ids.length === 0, ids);
}

// checkKeyboard uses every control of a page by keyboard.
async function checkKeyboard(page, name) {
	const at = fault => name + ": " + fault, keys = page.keyboard;
	await keys.press("Tab");
	check(at("the first Tab does not reach the skip link"), await page.evaluate(() => document.activeElement.className === "skip"));
	if (!await page.locator("script").count()) return; // a page without interactive pictures
	await keys.press("Tab");
	check(at("the second Tab does not reach the colour scheme"), await page.evaluate(() => document.activeElement.id === "scheme"));
	const ground = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor), grounds = [];
	for (let i = 0; i < 3; i++) { grounds.push(await ground()); await keys.press("Enter"); }
	check(at("the button does not switch between light and dark"), new Set(grounds).size === 2 && grounds[0] === await ground(), grounds);

	if (!await page.locator("figure.picture").count()) return;
	const figure = page.locator("figure.picture").first(), button = figure.locator("button[data-line]").first();
	await button.focus();
	check(at("the focus is not visible"), await page.evaluate(() => getComputedStyle(document.activeElement).outlineStyle !== "none"));
	await keys.press("Space");
	check(at("Space does not hide a line"), await figure.locator("path.line[data-line='0'][hidden]").count() === 2 && await button.getAttribute("aria-pressed") === "false");
	await keys.press("Space");
	check(at("Space does not show the line again"), await figure.locator("path.line[hidden]").count() === 0);

	const zoomed = page.locator("figure[data-zoom]").first(), area = zoomed.locator(".canvas"), said = zoomed.locator(".readout");
	if (await zoomed.count()) {
		const before = await said.textContent();
		await area.focus();
		for (let i = 0; i < 3; i++) await keys.press("ArrowRight");
		const third = await said.textContent();
		check(at("arrow keys do not show values"), third !== before && /succeeded .+\/s|p99 \d/.test(third), third);
		await keys.press("Home");
		check(at("Home does not return to the first value"), await said.textContent() !== third);
		const box = () => zoomed.locator("svg.plot").first().getAttribute("viewBox"), whole = await box();
		await keys.press("+");
		check(at("+ does not zoom in"), await box() !== whole && await zoomed.locator(".reset").isVisible());
		await keys.press("0");
		check(at("0 does not show the whole chart again"), await box() === whole && !await zoomed.locator(".reset").isVisible());
	}
	const details = page.locator("figure details:has(table)").first();
	await details.locator("summary").first().focus();
	await keys.press("Enter");
	check(at("Enter does not open the table"), await details.locator("table").first().isVisible());
}

const browser = await chromium.launch({executablePath: process.env.CHROMIUM, args});
for (const file of process.argv.slice(2)) {
	for (const colorScheme of ["light", "dark"]) for (const width of [1400, 400]) {
		const name = `${basename(file, ".html")}, ${colorScheme}, ${width} px`;
		const page = await browser.newPage({colorScheme, viewport: {width, height: 900}});
		const requests = [], said = [];
		page.on("request", r => requests.push(r.url()));
		page.on("console", m => said.push(m.text()));
		page.on("pageerror", e => said.push(e.message));
		await page.goto(pathToFileURL(file).href);
		await page.screenshot({path: `${process.env.SHOTS}/${basename(file, ".html")}-${colorScheme}-${width}.png`, fullPage: true});
		await checkLook(page, name);
		await checkKeyboard(page, name);
		const elsewhere = requests.filter(url => url !== pathToFileURL(file).href && !url.startsWith("data:"));
		check(name + ": the page sent requests", elsewhere.length === 0, elsewhere);
		check(name + ": the browser reported errors", said.length === 0, said);
		await page.close();
	}
	console.log((failures ? "      " : "ok    ") + basename(file));
}
await browser.close();
console.log(`${passed} checks passed, ${failures} failed`);
process.exit(failures ? 1 : 0);
