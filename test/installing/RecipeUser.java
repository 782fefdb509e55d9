/** Starts the Testcontainers recipe with the image of its argument, prints the endpoint, and stops at the end of its input. */
final class RecipeUser {
  private RecipeUser() { }

  public static void main(String[] args) throws Exception {
    try (CafmqContainer node = new CafmqContainer(args[0])) {
      node.start();
      node.cafmq("topic", "create", "inside");
      System.out.println(node.getEndpoint());
      System.in.readAllBytes();
    }
  }
}
