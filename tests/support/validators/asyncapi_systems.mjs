// Generates systems of AsyncAPI documents from a seed. Each document spells the same things in its own way.

/** @typedef {Record<string, any>} Json */
/** @typedef {{separator: string, one?: string, many?: string, server?: string}} Protocol */

/** @type {Record<string, Protocol>} */
export const protocols = {
  nats: {separator: '.', one: '*', many: '>'},
  mqtt: {separator: '/', one: '+', many: '#', server: 'secure-mqtt'},
  amqp: {separator: '.', one: '*', many: '#', server: 'amqps'},
  kafka: {separator: '.', server: 'kafka-secure'},
  ws: {separator: '/', server: 'wss'},
};
export const segments = ['red', 'blue', 'red-eu'];
const names = ['Booked', 'Paid', 'Shipped'];

class Random {
  /** @param {number} seed */
  constructor(seed) {
    this.state = seed * 7919 + 1;
  }

  /** @param {number} limit */
  below(limit) {
    this.state = this.state * 48271 % 2147483647;
    return this.state % limit;
  }

  /**
   * @template T
   * @param {T[]} items
   */
  pick(items) {
    return items[this.below(items.length)];
  }
}

class DocumentWriter {
  /**
   * @param {Random} random
   * @param {string} title
   * @param {string[]} protocolNames
   */
  constructor(random, title, protocolNames) {
    this.random = random;
    this.version2 = random.below(2) === 0;
    this.protocolNames = protocolNames;
    this.count = 0;
    const server = (/** @type {string} */ name) =>
      [name, {[this.version2 ? 'url' : 'host']: 'broker.invalid', protocol: protocols[name].server ?? name}];
    /** @type {Json} */
    this.document = {
      asyncapi: this.version2 ? '2.6.0' : '3.0.0',
      info: {title, version: '1'},
      servers: Object.fromEntries(protocolNames.map(server)),
      channels: {},
      ...this.version2 ? {} : {operations: {}},
      components: {messages: {}, messageTraits: {}},
    };
  }

  /**
   * Returns the value, or a reference to it as a component.
   * @param {string} kind
   * @param {Json} value
   */
  inlineOrShared(kind, value) {
    if (this.random.below(2) === 0) return value;
    const key = `item${++this.count}`;
    this.document.components[kind][key] = value;
    return {$ref: `#/components/${kind}/${key}`};
  }

  /** @param {string} name */
  message(name) {
    const trait = (/** @type {string} */ text) => this.inlineOrShared('messageTraits', {name: text});
    const loser = this.random.pick(names);
    return this.inlineOrShared('messages', this.random.pick([
      () => ({name}),
      () => ({traits: [trait(loser), trait(name)]}),
      () => this.version2 ? {name: loser, traits: [trait(name)]} : {name, traits: [trait(loser)]},
    ])());
  }

  /** @param {boolean} sends */
  channel(sends) {
    const name = this.random.pick(this.protocolNames);
    const {separator, one, many} = protocols[name];
    /** @type {Json} */
    const channel = {servers: [this.version2 ? name : {$ref: `#/servers/${name}`}]};
    const parameter = (/** @type {Json} */ schema) => {
      const key = `p${++this.count}`;
      (channel.parameters ??= {})[key] = this.version2 ? {schema: {type: 'string', ...schema}} : schema;
      return `{${key}}`;
    };
    const length = 1 + this.random.below(2);
    const parts = ['top'];
    while (parts.length <= length) {
      const kind = this.random.below(10);
      // An address must not contain #, which appears in bindings only, or in version 2 the wildcard >.
      if (kind === 0 && !sends && one) parts.push(one);
      else if (kind === 1 && !sends && many === '>' && !this.version2 && parts.length === length) parts.push(many);
      else if (kind === 2) parts.push(parameter({}));
      else if (kind === 3) parts.push(parameter({enum: ['blue', 'red-eu']}));
      else if (kind === 4) parts.push(`${parameter({})}-eu`);
      else parts.push(this.random.pick(segments));
    }
    let address = parts.join(separator);
    /** @type {Json} */
    const operation = {};
    if (!channel.parameters && this.random.below(2) === 0 && (name === 'kafka' || name === 'amqp')) {
      if (name === 'amqp' && !sends) parts[1 + this.random.below(length)] = this.random.pick(['#', 'red']);
      if (name === 'kafka') channel.bindings = {kafka: {topic: address}};
      else operation.traits = [{bindings: {amqp: {cc: [parts.join(separator)]}}}];
      address = `${this.document.info.title}:${++this.count}`;
    }
    const first = this.random.below(names.length);
    const listed = [first, first + 1].slice(0, 1 + this.random.below(2)).map(index => names[index % names.length]);
    return {address, channel, operation, listed};
  }

  /** @param {string} id */
  addVersion2(id) {
    const sends = this.random.below(2) === 0;
    const {address, channel, operation, listed} = this.channel(sends);
    const oneOf = listed.map(name => this.message(name));
    const message = oneOf.length === 1 ? oneOf[0] : {oneOf};
    this.document.channels[address] ??=
      {...channel, [sends ? 'subscribe' : 'publish']: {...operation, operationId: id, message}};
  }

  /**
   * @param {string} id
   * @param {boolean} sends
   */
  useOfChannel(id, sends) {
    const {address, channel, operation, listed} = this.channel(sends);
    const messages = Object.fromEntries(listed.map(name => [`m${++this.count}`, this.message(name)]));
    this.document.channels[id] = {address, messages, ...channel};
    /** @type {Json} */
    const use = {channel: {$ref: `#/channels/${id}`}};
    if (this.random.below(3) === 0) {
      use.messages = Object.keys(messages).slice(this.random.below(2))
        .map(key => ({$ref: `#/channels/${id}/messages/${key}`}));
    }
    return {use, operation};
  }

  /** @param {string} id */
  addVersion3(id) {
    const sends = this.random.below(2) === 0;
    const {use, operation} = this.useOfChannel(id, sends);
    this.document.operations[id] = {action: sends ? 'send' : 'receive', ...use, ...operation};
    if (this.random.below(4) === 0) this.document.operations[id].reply = this.useOfChannel(`${id}Reply`, !sends).use;
  }
}

/**
 * @param {number} seed
 * @returns {Json[]} One document per service.
 */
export function generateSystem(seed) {
  const random = new Random(seed);
  const all = Object.keys(protocols);
  const main = all[seed % all.length];
  return ['a', 'b', 'c'].map(title => {
    const writer = new DocumentWriter(random, title, [...new Set([main, random.pick([main, ...all])])]);
    for (let index = 0; index < 12; index++) {
      if (writer.version2) writer.addVersion2(`op${index}`);
      else writer.addVersion3(`op${index}`);
    }
    return writer.document;
  });
}
