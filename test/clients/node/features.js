// Tries one feature after another with ali-ons, a client for Node.js, and prints a line for each.
'use strict';
const { Producer, Consumer, Message } = require('ali-ons');

const limitMs = 45000;
const quiet = { debug() {}, info() {}, warn() {}, error() {} };
let names = 0;
const fresh = what => `${what}_${Date.now()}_${process.pid}_${names++}`;
const sleep = ms => new Promise(go => setTimeout(go, ms));
const options = more => Object.assign({
  nameSrv: process.env.NAME_SERVER, logger: quiet, instanceName: fresh('node'), httpclient: require('urllib'),
  accessKeyId: process.env.ACCESS_KEY, accessKeySecret: process.env.SECRET_KEY, // signs when they are there
  accessKey: process.env.ACCESS_KEY, secretKey: process.env.SECRET_KEY,
}, more);

async function producer() {
  const made = new Producer(options({ producerGroup: fresh('senders') }));
  made.on('error', () => {});
  await made.ready();
  return made;
}

async function reader(topic, tags, fails = () => false) {
  const consumer = new Consumer(options({ consumerGroup: fresh('group'), consumeFromWhere: 'CONSUME_FROM_FIRST_OFFSET' }));
  consumer.on('error', () => {});
  const got = [];
  consumer.subscribe(topic, tags, async message => {
    const body = message.body.toString();
    if (fails(message, body)) throw new Error('later');
    got.push(body);
  });
  await consumer.ready();
  const wait = async (...wanted) => {
    const end = Date.now() + limitMs;
    for (;;) {
      const missing = wanted.filter(one => !got.includes(one));
      if (missing.length === 0) return;
      if (Date.now() > end) throw new Error(`did not come: ${missing}`);
      await sleep(50);
    }
  };
  return { got, wait, close: () => consumer.close() };
}

// This client does not make topics: the first message, of another client, does.
async function withTopic(run) {
  const p = await producer();
  const topic = process.env.TOPIC;
  try { await run(p, topic); } finally { await p.close(); }
}

async function send(p, topic, tag, body) {
  const result = await p.send(new Message(topic, tag, body));
  if (result.sendStatus !== 'SEND_OK') throw new Error(`answer ${result.sendStatus}`);
}

const trials = {
  'send': () => withTopic(async (p, topic) => {
    const body = fresh('m');
    await send(p, topic, 'a', body);
    const r = await reader(topic, '*');
    try { await r.wait(body); } finally { await r.close(); }
  }),
  'tags': () => withTopic(async (p, topic) => {
    const one = fresh('a'), other = fresh('b');
    await send(p, topic, 'b', other);
    await send(p, topic, 'a', one);
    const r = await reader(topic, 'a');
    try {
      await r.wait(one);
      if (r.got.includes(other)) throw new Error('a message with another tag came');
    } finally { await r.close(); }
  }),
  'retry': () => withTopic(async (p, topic) => {
    const body = fresh('again');
    let failures = 0;
    await send(p, topic, 'a', body);
    const r = await reader(topic, '*', (message, text) => text === body && failures++ === 0);
    try { await r.wait(body); } finally { await r.close(); }
  }),
  'broker killed': () => withTopic(async (p, topic) => {
    const sent = [fresh('first')];
    await send(p, topic, 'a', sent[0]);
    const r = await reader(topic, '*');
    try {
      await r.wait(sent[0]);
      console.log('KILL THE BROKER');
      const begin = Date.now();
      let wanted = Infinity; // until the harness answers with a line
      process.stdin.once('data', () => { wanted = sent.length + 100; });
      while (Date.now() < begin + 60000 && sent.length < wanted) {
        const body = fresh('r');
        try { await send(p, topic, 'a', body); sent.push(body); } catch (e) { await sleep(50); }
        await sleep(10);
      }
      if (sent.length < wanted) throw new Error(`only ${sent.length} messages could be sent`);
      await r.wait(...sent);
    } finally { await r.close().catch(() => {}); } // it says goodbye to the dead broker, too
  }),
};

(async () => {
  const wanted = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(trials);
  for (const name of wanted) {
    let result = 'works';
    try { await trials[name](); } catch (e) { result = `failed: ${e.message}`; }
    console.log(`RESULT\t${name}\t${result.replace(/\n/g, ' ')}`);
  }
  process.exit(0);
})();
