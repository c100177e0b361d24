asyncapi: 3.0.0
info: {title: billing, version: 1.0.0}
channels:
  placed: {address: orders.placed, messages: {OrderPlaced: {}}}
  rates: {address: bank.rates, messages: {RateChanged: {}}}
operations:
  charge: {action: receive, channel: {$ref: '#/channels/placed'}}
  convert: {action: receive, channel: {$ref: '#/channels/rates'}}
