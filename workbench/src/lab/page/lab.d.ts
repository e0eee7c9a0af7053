// What the lab's type-checked scripts use of the unchecked ones.

/** A client's request and its outcome. See run.rs. */
interface LabReply {
  at: number;
  until: number | null;
  node: string;
  asked: string;
  told: string;
  is_final: boolean;
}

declare function make(tag: string, attributes?: object, ...children: (Node | string)[]): HTMLElement;
declare function seconds(time: number): string;
declare function labButton(content: string, action: () => void, attributes?: object): HTMLElement;
declare function labTitle(words: string): HTMLElement;
declare function refill(element: HTMLElement, children: Node[]): void;
declare function replyInWords(reply: LabReply): [string, string];
