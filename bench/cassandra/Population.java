/** The formulas of bench/population.h. */
record Population(int conversations) {
    int members(int conversation) {
        return conversation % 10 == 9 ? 300 / (3 + (conversation / 10 * 37 + 50) % 98) : 2;
    }

    int user(int conversation, int member) {
        int users = 2 * conversations;
        return (2 * conversation + member * (member < 2 ? 1 : users / 101)) % users;
    }

    long history(int conversation) {
        return 300L * conversations / (1000L * conversation + conversations);
    }

    int active(double uniform) {
        return (int) (conversations / 1000.0 * (Math.pow(1001, uniform) - 1));
    }
}
