x-text: &text {type: string}
OrderPlaced:
  description: A customer has ordered.
  payload:
    properties:
      order_id: {<<: *text, format: uuid, description: Chosen by the shop.}
      replaces: {$ref: '#/OrderPlaced/payload'}
