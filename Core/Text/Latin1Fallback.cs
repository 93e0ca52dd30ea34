using System.Text;

namespace Throttle.Core.Text;

/// <summary>Reads each invalid byte as its character in Latin-1. Unlike U+FFFD, that keeps different values apart.</summary>
internal sealed class Latin1Fallback : DecoderFallback
{
    /// <summary>The longest invalid sequence is one unit of UTF-32.</summary>
    public override int MaxCharCount => 4;

    public override DecoderFallbackBuffer CreateFallbackBuffer() => new Characters();

    private sealed class Characters : DecoderFallbackBuffer
    {
        private char[] _characters = [];
        private int _next;

        public override int Remaining => _characters.Length - _next;

        public override bool Fallback(byte[] bytesUnknown, int index)
        {
            // A zero would end the replacement. Only units of UTF-16 and UTF-32 have one, and its symbol stands for it.
            (_characters, _next) = (Array.ConvertAll(bytesUnknown, value => value == 0 ? '\u2400' : (char)value), 0);
            return true;
        }

        public override char GetNextChar() => Remaining > 0 ? _characters[_next++] : '\0';

        public override bool MovePrevious()
        {
            var canMove = _next > 0;
            _next -= canMove ? 1 : 0;
            return canMove;
        }
    }
}
