// @ts-check
// Improves mdBook's navigation: the end of a page names its neighbours, the keyboard can work the sidebar, and a search
// result shows its words.

(() => {
  /** @type {(selector: string) => HTMLElement[]} */
  const all = (selector) => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);

  /** Replaces the arrows below the text with the titles of the previous and the next page. */
  function nameNeighbours() {
    const chapters = /** @type {HTMLAnchorElement[]} */ (all(".sidebar a[href]"));
    for (const link of /** @type {HTMLAnchorElement[]} */ (all(".nav-wrapper a"))) {
      const title = chapters.find((chapter) => chapter.href === link.href)?.textContent?.trim();
      if (!title) continue;
      const direction = document.createElement("small");
      direction.textContent = link.matches(".next") ? "Next " : "Previous ";
      link.replaceChildren(direction, title);
      link.removeAttribute("aria-label");
      link.classList.replace("mobile-nav-chapters", "neighbour");
    }
  }

  /** @param {HTMLElement} element Something that mdBook only lets the mouse click. */
  function makeButton(element) {
    element.role = "button";
    element.tabIndex = 0;
    element.addEventListener("keydown", (event) => {
      if (event.key !== "Enter" && event.key !== " ") return;
      event.preventDefault();
      element.click();
    });
  }

  /** @param {HTMLElement} arrow The arrow that unfolds a part of the sidebar. */
  function makeFoldButton(arrow) {
    const showState = () => {
      arrow.ariaExpanded = String(arrow.closest("li")?.classList.contains("expanded"));
    };
    makeButton(arrow);
    arrow.ariaLabel = `Contents of ${arrow.previousElementSibling?.textContent?.trim()}`;
    arrow.addEventListener("click", showState);
    arrow.addEventListener("focus", showState);
    showState();
  }

  /** The first stop of the Tab key, which leads past the sidebar. */
  function addSkipLink() {
    const [main] = all("main");
    const link = Object.assign(document.createElement("a"), { className: "skip-link", href: "#main" });
    link.textContent = "Skip to the text";
    Object.assign(main, { id: "main", tabIndex: -1 });
    document.body.prepend(link);
  }

  /** The sidebar comes before its toggle, so Tab would otherwise lead away from a sidebar that has just opened. */
  function focusSidebarWhenOpened() {
    const [toggle] = all("#mdbook-sidebar-toggle");
    toggle.addEventListener("keydown", (event) => {
      const isOpened = event.defaultPrevented && toggle.ariaExpanded === "true";
      if (isOpened) all(".sidebar a.active")[0]?.focus();
    });
  }

  /** On a phone, the sidebar covers the text. A link to another page closes it, but a link within this page wouldn't. */
  function closeSidebarAfterJump() {
    const [sidebar] = all(".sidebar");
    sidebar.addEventListener("click", ({ target }) => {
      const isJump = /** @type {Element} */ (target).closest("a[href^='#']");
      if (isJump && matchMedia("(max-width: 620px)").matches) all("#mdbook-sidebar-toggle")[0].click();
    });
  }

  /** The words that the search has highlighted in the section that the address names. */
  function highlightsInSection() {
    const parts = all("main :is(h1, h2, h3, h4, h5, h6, mark[data-markjs])");
    const start = parts.findIndex((part) => part.matches(":target"));
    const end = parts.findIndex((part, index) => index > Math.max(start, 0) && !part.matches("mark"));
    // The search doesn't index the stages' sources.
    return parts.slice(start + 1, end < 0 ? undefined : end).filter((part) => part.matches("mark:not(.source *)"));
  }

  /** Opens a fold only for a word that is visible nowhere else in the section, because a fold may give away a solution. */
  function unfoldHighlights() {
    const marks = highlightsInSection();
    /** @param {HTMLElement} mark */
    const wordOf = (mark) => mark.textContent?.toLowerCase();
    for (const mark of marks) {
      if (marks.some((other) => wordOf(other) === wordOf(mark) && other.checkVisibility())) continue;
      for (const fold of all("details")) {
        if (fold.contains(mark)) fold.setAttribute("open", "");
      }
      mark.scrollIntoView({ block: "center" });
    }
  }

  nameNeighbours();
  closeSidebarAfterJump();
  window.addEventListener("load", unfoldHighlights);
  addSkipLink();
  all("#mdbook-sidebar-toggle").forEach(makeButton);
  focusSidebarWhenOpened();
  // mdBook adds the headings of the current page to the sidebar when the document has loaded.
  document.addEventListener("DOMContentLoaded", () => all(".chapter-fold-toggle").forEach(makeFoldButton));
})();
