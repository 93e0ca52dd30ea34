namespace Throttle.Testing.Book;

/// <summary>Draws the choices of a sequence from its seed.</summary>
internal sealed class Dice(ulong seed)
{
    // Neighbouring seeds of Random start with similar numbers, so the seed is scattered first.
    private readonly Random _random = new(BitConverter.ToInt32(System.Security.Cryptography.SHA256.HashData(BitConverter.GetBytes(seed))));

    /// <summary>Returns a number between two others, both included.</summary>
    public int Between(int least, int most) => _random.Next(least, most + 1);

    public bool OneIn(int cases) => _random.Next(cases) == 0;

    public T OneOf<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
