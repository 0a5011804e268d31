"use strict";
(() => {
const root = document.documentElement;

// The scheme: the system's until a reader chooses.
const schemes = ["system", "light", "dark"];
const schemeButton = document.getElementById("scheme");
schemeButton.addEventListener("click", () => {
	const now = schemes[(schemes.indexOf(root.dataset.scheme || "system") + 1) % schemes.length];
	if (now === "system") delete root.dataset.scheme; else root.dataset.scheme = now;
	schemeButton.textContent = "Theme: " + now;
});

const svgns = "http://www.w3.org/2000/svg";
const make = (name, attributes, parent) => {
	const node = document.createElementNS(svgns, name);
	for (const [key, value] of Object.entries(attributes)) node.setAttribute(key, value);
	parent.append(node);
	return node;
};
const dataOf = figure => JSON.parse(figure.querySelector('script[type="application/json"]').textContent);

// Pictures: a cursor that reads values, lines that can be hidden, and zoom.
for (const figure of document.querySelectorAll("figure.picture")) {
	const data = dataOf(figure), area = figure.querySelector(".canvas"), readout = figure.querySelector(".readout");
	const views = ["wide", "narrow"].map(name => {
		const svg = figure.querySelector("." + name + " svg.chart");
		return {svg, plot: svg.querySelector("svg.plot"), ticks: svg.querySelector(".xticks"), wholeTicks: svg.querySelector(".xticks").innerHTML,
			d: data[name], overlay: make("g", {"aria-hidden": "true"}, svg)};
	});
	const view = () => views.find(v => v.svg.parentElement.offsetParent !== null) || views[0];
	const longest = data.yt.reduce((best, line, i) => line.length > data.yt[best].length ? i : best, 0);
	const hidden = new Set();
	let at = -1, zoom = [0, 1], dragFrom = null;

	const toShare = (v, x) => zoom[0] + (x - v.d.left) / (v.d.right - v.d.left) * (zoom[1] - zoom[0]);
	const toPixel = (v, x) => v.d.left + ((x - v.d.left) / (v.d.right - v.d.left) - zoom[0]) / (zoom[1] - zoom[0]) * (v.d.right - v.d.left);
	const inside = i => {
		const v = views[0], share = (v.d.x[longest][i] - v.d.left) / (v.d.right - v.d.left);
		return share >= zoom[0] - 1e-9 && share <= zoom[1] + 1e-9;
	};

	function read(i) {
		at = Math.max(0, Math.min(data.xt.length - 1, i));
		const values = data.names.map((name, line) => hidden.has(line) || at >= data.yt[line].length ? null : name + " " + data.yt[line][at]).filter(Boolean);
		readout.textContent = data.xt[at] + ": " + values.join(", ");
		mark();
	}
	function mark() {
		for (const v of views) {
			v.overlay.replaceChildren();
			if (at < 0 || !inside(at)) continue;
			const x = toPixel(v, v.d.x[longest][at]);
			make("line", {class: "cursor", x1: x, x2: x, y1: v.d.top, y2: v.d.bottom}, v.overlay);
			v.d.y.forEach((ys, line) => {
				if (!hidden.has(line) && at < ys.length && ys[at] !== null)
					make("circle", {class: "dot " + v.plot.querySelector(`[data-line="${line}"]`).classList[1], cx: toPixel(v, v.d.x[line][at]), cy: ys[at], r: 4}, v.overlay);
			});
		}
	}
	function nearest(event) {
		const v = view(), box = v.svg.getBoundingClientRect();
		const x = (event.clientX - box.left) / box.width * v.svg.viewBox.baseVal.width;
		const want = v.d.left + toShare(v, x) * (v.d.right - v.d.left);
		let best = 0;
		v.d.x[longest].forEach((p, i) => { if (Math.abs(p - want) < Math.abs(v.d.x[longest][best] - want)) best = i; });
		return {best, x, share: Math.max(0, Math.min(1, toShare(v, x)))};
	}
	const reset = figure.querySelector(".reset");
	function setZoom(from, to) {
		if (to - from < 0.004) return;
		zoom = [Math.max(0, from), Math.min(1, to)];
		const whole = zoom[0] === 0 && zoom[1] === 1;
		reset.hidden = whole;
		for (const v of views) {
			const width = v.d.right - v.d.left;
			v.plot.setAttribute("viewBox", [v.d.left + zoom[0] * width, v.d.top, (zoom[1] - zoom[0]) * width, v.d.bottom - v.d.top].join(" "));
			for (const name of v.svg.querySelectorAll(".bandname")) {
				const x = toPixel(v, +name.dataset.x);
				name.setAttribute("transform", `translate(${x - name.dataset.x})`);
				name.style.display = x < v.d.left - 1 || x > v.d.right + 1 ? "none" : "";
			}
			if (whole) v.ticks.innerHTML = v.wholeTicks; else ticks(v);
		}
		mark();
	}
	// The first and last points of the longest line give the seconds of its ends.
	function ticks(v) {
		v.ticks.replaceChildren();
		const xs = v.d.x[longest], scale = (data.to - data.from) / (xs[xs.length - 1] - xs[0]);
		const seconds = x => (data.start || 0) + data.from + (x - xs[0]) * scale, width = v.d.right - v.d.left;
		const from = seconds(v.d.left + zoom[0] * width), to = seconds(v.d.left + zoom[1] * width);
		const rough = (to - from) / Math.max(2, width / 110), unit = 10 ** Math.floor(Math.log10(rough));
		const clockSteps = [1, 5, 15, 30, 60, 120, 300, 900, 1800, 3600, 7200, 21600, 43200, 86400 * Math.ceil(rough / 86400)];
		const step = (data.start ? clockSteps : [1, 2, 5, 10].map(m => m * unit)).find(s => s >= rough);
		const clock = s => new Date(s * 1000).toISOString().slice(...(s % 86400 === 0 ? [0, 10] : [11, step < 60 ? 19 : 16]));
		for (let i = Math.ceil(from / step); i * step <= to; i++) {
			const x = v.d.left + (i * step - from) / (to - from) * width;
			make("line", {class: "grid", x1: x, x2: x, y1: v.d.top, y2: v.d.bottom}, v.ticks);
			make("text", {class: "tick", x, y: v.d.bottom + 16, "text-anchor": "middle"}, v.ticks).textContent = data.start ? clock(i * step) : +(i * step).toPrecision(6) + " s";
		}
	}
	function zoomBy(factor) {
		const v = views[0], middle = at >= 0 && inside(at) ? (v.d.x[longest][at] - v.d.left) / (v.d.right - v.d.left) : (zoom[0] + zoom[1]) / 2;
		let from = middle - (middle - zoom[0]) * factor, to = middle + (zoom[1] - middle) * factor;
		setZoom(Math.max(0, from), Math.min(1, to));
	}

	const canZoom = "zoom" in figure.dataset;
	area.addEventListener("pointerdown", event => { if (canZoom && event.pointerType === "mouse" && event.button === 0) dragFrom = nearest(event); });
	area.addEventListener("pointermove", event => {
		const here = nearest(event);
		read(here.best);
		if (dragFrom) {
			const v = view();
			make("rect", {class: "selection", x: Math.min(dragFrom.x, here.x), width: Math.abs(here.x - dragFrom.x), y: v.d.top, height: v.d.bottom - v.d.top}, v.overlay);
			event.preventDefault();
		}
	});
	window.addEventListener("pointerup", event => {
		if (!dragFrom) return;
		const from = dragFrom, here = nearest(event);
		dragFrom = null;
		if (Math.abs(here.x - from.x) > 8) setZoom(Math.min(from.share, here.share), Math.max(from.share, here.share));
		mark();
	});
	area.addEventListener("dblclick", () => { if (canZoom) setZoom(0, 1); });
	area.addEventListener("keydown", event => {
		const jump = event.shiftKey ? 10 : 1;
		const does = {
			ArrowRight: () => read(at + jump), ArrowLeft: () => read(at < 0 ? 0 : at - jump),
			Home: () => read(0), End: () => read(data.xt.length - 1),
			"+": () => canZoom && zoomBy(0.5), "=": () => canZoom && zoomBy(0.5), "-": () => canZoom && zoomBy(2), "0": () => canZoom && setZoom(0, 1),
			Escape: () => { at = -1; mark(); },
		}[event.key];
		if (!does || event.ctrlKey || event.metaKey || event.altKey) return;
		event.preventDefault();
		does();
	});
	if (reset) reset.addEventListener("click", () => { setZoom(0, 1); area.focus(); });
	for (const button of figure.querySelectorAll("button[data-line]")) {
		button.addEventListener("click", () => {
			const line = +button.dataset.line, show = hidden.has(line);
			if (show) hidden.delete(line); else hidden.add(line);
			button.setAttribute("aria-pressed", show);
			for (const path of figure.querySelectorAll('path.line[data-line="' + line + '"]')) path.toggleAttribute("hidden", !show);
			mark();
		});
	}
}
})();
