// Makes figures of the blocks below a page's marks: callouts become links, diffs get Rust's colours, and replays
// play. A mark is a comment such as <!-- listing echo/src/lib.rs -->; book/CONTRIBUTING.md lists them.
'use strict';

(() => {
    function element(name, attributes, ...children) {
        const made = document.createElement(name);
        Object.entries(attributes).forEach(([key, value]) => made.setAttribute(key, value));
        made.append(...children);
        return made;
    }

    /** Takes the next element after a mark out of the page. */
    const take = mark => mark.parentNode.removeChild(mark.nextElementSibling);

    /** A number that links from its place `here` to its place `there`. */
    function callout(sign, figure, here, there, title) {
        const number = sign.charCodeAt(0) - '①'.charCodeAt(0) + 1;
        const [id, target] = [here, there].map(place => `${place}-${figure}-${number}`);
        return element('a', { class: 'callout', id, href: `#${target}`, title, 'data-number': number }, sign);
    }

    /** Gives each line an element that knows its indentation, for wrapping.
        The style sheet adds a diff's signs, so that highlight.js sees only Rust. */
    function splitIntoLines(code, figure) {
        const isDiff = code.classList.replace('language-diff', 'language-rust');
        const link = sign => callout(sign, figure, 'code', 'note', 'the explanation of this line');
        code.replaceChildren(...code.textContent.replace(/\n$/, '').split('\n').map(line => {
            const change = isDiff && { '+': 'added', '-': 'removed', '…': 'gap' }[line[0]];
            const pieces = line.slice(isDiff ? 1 : 0).split(/([①-⑳])/);
            const linked = pieces.map((piece, place) => place % 2 ? link(piece) : piece);
            const style = `--indent: ${pieces[0].search(/\S|$/)}ch`;
            return element('span', { class: `line ${change || ''}`, style }, ...linked, '\n');
        }));
        hljs.highlightBlock(code);
    }

    /** The paragraph above code as its caption: paths break after a slash, and counts have colours. */
    function captionOf(paragraph) {
        for (const path of paragraph.querySelectorAll('code')) {
            const pieces = path.textContent.match(/[^/]*\/|[^/]+/g);
            path.replaceChildren(...pieces.flatMap(piece => [piece, element('wbr', {})]));
        }
        const [, added, removed] = /^ (\+\d+) (−\d+)$/.exec(paragraph.lastChild.textContent) ?? [];
        if (added) {
            paragraph.lastChild.replaceWith(' ', element('span', { class: 'count' },
                element('span', { class: 'added' }, added), ' ', element('span', { class: 'removed' }, removed)));
        }
        return element('figcaption', {}, ...paragraph.childNodes);
    }

    function listing(mark, figure, kind) {
        const [caption, code] = [take(mark), take(mark)];
        splitIntoLines(code.querySelector('code'), figure);
        return element('figure', { class: kind }, captionOf(caption), code);
    }

    function mutation(mark, figure) {
        const made = listing(mark, figure, 'diff mutation');
        if (!mark.data.includes('commands=above')) {
            made.append(take(mark));
        }
        return made;
    }

    const output = mark => element('div', { class: 'output' }, take(mark));

    function picture(mark) {
        const block = take(mark);
        // The builder has put a picture with links into the page.
        const made = element('figure', { class: 'picture' }, block.querySelector('svg') ?? frameOf(block.querySelector('img')));
        if (mark.nextElementSibling?.firstChild?.nodeName === 'EM' && mark.nextElementSibling.childNodes.length === 1) {
            made.append(element('figcaption', {}, ...take(mark).firstChild.childNodes));
        }
        return made;
    }

    function frameOf(image) {
        // A picture that is nearly as narrow as a phone stays legible if it shrinks to fit.
        const fit = () => image.style.setProperty('--legible-width', `${image.naturalWidth > 400 ? image.naturalWidth : 0}px`);
        image.addEventListener('load', fit);
        fit();
        // A wide picture scrolls by itself, so the keyboard must be able to focus it.
        return element('div', { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': image.alt }, image);
    }

    /** The JSON in the next comment, as a script. */
    function dataOf(mark) {
        let comment = mark.nextSibling;
        while (comment.nodeType !== Node.COMMENT_NODE) {
            comment = comment.nextSibling;
        }
        return element('script', { type: 'application/json' }, comment.data);
    }

    /** The picture above a lab and the quotation below it are for those who cannot see it. The picture is also printed. */
    function lab(mark) {
        if (mark.previousElementSibling?.matches('.picture')) {
            mark.previousElementSibling.classList.add('paper-only');
        }
        take(mark);
        return element('figure', {}, element('packed-lab', {}, dataOf(mark)));
    }

    /** Label and captions are in the quotation below the trace. */
    function replay(mark) {
        const quotation = take(mark);
        const label = quotation.querySelector('p').textContent.replace('Replay. ', '');
        const options = Object.fromEntries([...mark.data.matchAll(/(at|clock|controls)=(\S+)/g)].map(found => found.slice(1)));
        const player = element('run-replay', { label, controls: 'folded', ...options }, dataOf(mark));
        const captions = [...quotation.querySelectorAll('li')].map(({ childNodes: [time, ...words] }) =>
            element('li', { 'data-at': parseFloat(time.textContent) }, element('b', {}, time.textContent), ...words));
        if (captions.length) {
            player.append(element('ol', {}, ...captions));
        }
        const caption = element('figcaption', {}, label);
        // Replays that are compared look alike, so their labels come first.
        const parts = options.clock === 'side-by-side' ? [caption, player] : [player, caption];
        return element('figure', { class: 'replay' }, ...parts);
    }

    /** Links an item that begins with a number to its line in that figure. */
    function linkNote(item, figure) {
        const text = (item.querySelector(':scope > p') ?? item).firstChild;
        if (/^[①-⑳]/.test(text?.data)) {
            const link = callout(text.data[0], figure, 'note', 'code', 'the line that this explains');
            text.replaceWith(link, text.data.slice(1));
        }
    }

    const makers = new Map(Object.entries({
        listing, diff: listing, mutation, omission: mutation, output, broken: output, file: output, picture, replay, lab,
    }));
    const walker = document.createTreeWalker(document.querySelector('main'));
    const nodes = [];
    while (walker.nextNode()) {
        nodes.push(walker.currentNode);
    }

    let figure = 0;
    let explained;
    for (const node of nodes) {
        const [kind, name] = node.nodeType === Node.COMMENT_NODE ? node.data.trim().split(/\s+/) : [];
        if (makers.has(kind)) {
            // The output of a mutation counts as a part of it.
            figure += name.startsWith('mutation-') ? 0 : 1;
            const made = makers.get(kind)(node, figure, kind);
            node.after(made);
            explained = made.querySelector('.callout') ? figure : explained;
        } else if (node.nodeName === 'LI') {
            linkNote(node, explained);
        }
    }

    document.querySelectorAll('pre > code.language-sh').forEach(code => splitIntoLines(code));

    // mdBook's copy button calls this function. Its own version would copy the callouts, and an empty line after each line.
    // With a final newline, some terminals would run a pasted command at once.
    window.playground_text = block => block.querySelector('code').textContent.replace(/ (\/\/|#)( [①-⑳])+$/gm, '').trimEnd();
})();
