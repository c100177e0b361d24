asyncapi: 2.6.0
info: {title: orders, version: 1.0.0}
channels:
  orders/{region}/placed:
    subscribe:
      message: {$ref: 'messages.yaml#/OrderPlaced'}
  payments/results:
    publish:
      message:
        oneOf:
          - name: PaymentTaken
          - name: PaymentRefused
