asyncapi: 3.0.0
info: {title: orders, version: 1.0.0}
channels:
  placed: {address: orders.placed, messages: {OrderPlaced: {}}}
operations:
  announce: {action: send, channel: {$ref: '#/channels/placed'}}
